"""One S3 bucket in memory, with versions and locks. An answer is (status, headers, body)."""
import base64
import bisect
import collections
import email.utils
import hashlib
import itertools
import time
from xml.etree import ElementTree
from xml.sax.saxutils import escape

PAGE = 1000
# A delete marker has no data. `row` is the text for listings.
Version = collections.namedtuple('Version', 'id data headers row')


def stamp(moment):
    return time.strftime('%Y-%m-%dT%H:%M:%S', time.gmtime(moment)) + f'.{int(moment % 1 * 1000):03}Z'


def tags(**contents):
    return ''.join(f'<{name}>{str(text).lower() if isinstance(text, bool) else text}</{name}>'
                   for name, text in contents.items() if text is not None)


def document(**root):
    return 200, {}, tags(**root).encode()


def error(status, code):
    return status, {}, tags(Error=tags(Code=code)).encode()


class Bucket:
    def __init__(self, now, has_versions=False, has_locks=False):
        self.is_down = False
        self.now, self.has_versions, self.has_locks = now, has_versions or has_locks, has_locks
        self.versions = {}  # By key, newest first.
        self.all_keys, self.live_keys = [], []  # Sorted.
        self.uploads, self.numbers = {}, itertools.count(1)

    def find(self, key, version_id=None):
        return next((each for each in self.versions.get(key, []) if version_id in (None, each.id)), None)

    def set_versions(self, key, versions):
        self.versions[key] = versions
        if not versions:
            del self.versions[key]
        for keys, belongs in (self.all_keys, versions), (self.live_keys, versions and versions[0].data is not None):
            keys[bisect.bisect_left(keys, key):bisect.bisect_right(keys, key)] = [key] if belongs else []

    def store(self, key, data, given=None):
        version_id, now = f'{next(self.numbers):032x}' if self.has_versions else 'null', self.now()
        headers = {name: text for name, text in (given or {}).items()
                   if name.startswith(('x-amz-meta', 'x-amz-object-lock'))}
        row = tags(Key=escape(key), LastModified=stamp(int(now)))
        if data is not None:
            headers['etag'] = f'"{hashlib.md5(data).hexdigest()}"'
            headers['last-modified'] = email.utils.formatdate(now, usegmt=True)
            row += tags(ETag=headers['etag'], Size=len(data), StorageClass='STANDARD')
        if self.has_versions:
            headers['x-amz-version-id'] = version_id
        older = self.versions.get(key, []) if self.has_versions else []
        self.set_versions(key, [Version(version_id, data, headers, row), *older])
        return headers

    def delete(self, key, version_id=None):
        """Returns False if a lock forbids it."""
        if self.has_versions and not version_id:
            self.store(key, None)
        elif found := self.find(key, version_id):
            if found.headers.get('x-amz-object-lock-retain-until-date', '') > stamp(self.now()):
                return False
            self.set_versions(key, [each for each in self.versions[key] if each is not found])
        return True

    def answer(self, request):
        if self.is_down:
            return error(503, 'ServiceUnavailable')
        digest = base64.b64encode(hashlib.md5(request.body).digest()).decode()
        if request.headers.get('content-md5', digest) != digest:
            return error(400, 'BadDigest')
        if not request.key:
            return self.answer_for_bucket(request)
        if request.query.keys() & {'uploads', 'uploadId'}:
            return self.upload(request)
        if request.query.keys() - {'versionId'}:
            return error(501, 'NotImplemented')
        if request.method == 'DELETE':
            is_deleted = self.delete(request.key, request.query.get('versionId'))
            return (204, {}, b'') if is_deleted else error(403, 'AccessDenied')
        return self.write(request) if request.method == 'PUT' else self.read(request)

    def answer_for_bucket(self, request):
        query = request.query
        if request.method == 'HEAD':
            return 200, {}, b''
        if request.method == 'POST' and 'delete' in query:
            return self.delete_many(request)
        if 'object-lock' in query:
            if not self.has_locks:
                return error(404, 'ObjectLockConfigurationNotFoundError')
            return document(ObjectLockConfiguration=tags(ObjectLockEnabled='Enabled'))
        if 'lifecycle' in query:
            return error(404, 'NoSuchLifecycleConfiguration')
        if 'versioning' in query:
            return document(VersioningConfiguration=tags(Status='Enabled') if self.has_versions else '')
        if 'uploads' in query:
            return document(ListMultipartUploadsResult=tags(IsTruncated=False))
        if 'versions' in query:
            return self.list_versions(query)
        return self.list_objects(query) if 'list-type' in query else error(501, 'NotImplemented')

    def write(self, request):
        found = self.find(request.key)
        if 'if-none-match' in request.headers and found and found.data is not None:
            return error(412, 'PreconditionFailed')
        headers = self.store(request.key, request.body, request.headers)
        return 200, {name: headers[name] for name in headers.keys() & {'etag', 'x-amz-version-id'}}, b''

    def read(self, request):
        found = self.find(request.key, request.query.get('versionId'))
        if not found or found.data is None:
            status, _, body = error(404, 'NoSuchKey')
            return status, {'x-amz-delete-marker': 'true', **found.headers} if found else {}, body
        if 'range' not in request.headers:
            return 200, found.headers, found.data
        size, (first, last) = len(found.data), request.headers['range'].removeprefix('bytes=').split('-')
        part = range(size)[int(first):int(last or size) + 1] if first else range(size)[-int(last):]
        if not part:
            return error(416, 'InvalidRange')
        headers = {**found.headers, 'content-range': f'bytes {part[0]}-{part[-1]}/{size}'}
        return 206, headers, found.data[part.start:part.stop]

    def upload(self, request):
        if 'uploads' in request.query:
            number = str(next(self.numbers))
            self.uploads[number] = request.headers, {}
            return document(InitiateMultipartUploadResult=tags(UploadId=number))
        if (number := request.query['uploadId']) not in self.uploads or request.method == 'GET':
            return error(404, 'NoSuchUpload')
        headers, parts = self.uploads[number]
        if request.method == 'PUT':
            parts[int(request.query['partNumber'])] = request.body
            return 200, {'etag': f'"{hashlib.md5(request.body).hexdigest()}"'}, b''
        del self.uploads[number]
        if request.method == 'DELETE':
            return 204, {}, b''
        stored = self.store(request.key, b''.join(parts[each] for each in sorted(parts)), headers)
        return document(CompleteMultipartUploadResult=tags(ETag=stored['etag']))

    def delete_many(self, request):
        """Like Amazon S3, it needs a checksum, and reports a refused key within an answer of 200."""
        if not any(name.startswith(('content-md5', 'x-amz-checksum-')) for name in request.headers):
            return error(400, 'InvalidRequest')
        order, rows = ElementTree.fromstring(request.body), ''
        if not 1 <= len(objects := order.findall('{*}Object')) <= PAGE:
            return error(400, 'MalformedXML')
        for each in objects:
            key, version_id = each.findtext('{*}Key'), each.findtext('{*}VersionId')
            name = tags(Key=escape(key), VersionId=version_id)
            if not self.delete(key, version_id):
                rows += tags(Error=name + tags(Code='AccessDenied', Message='Access Denied'))
            elif order.findtext('{*}Quiet') != 'true':
                rows += tags(Deleted=name)
        return document(DeleteResult=rows)

    def list_objects(self, query):
        prefix, delimiter, keys = query.get('prefix', ''), query.get('delimiter'), self.live_keys
        after = bytes.fromhex(query.get('continuation-token', '')).decode() or query.get('start-after', '')
        start, rows, token = bisect.bisect_left(keys, prefix), [], None
        while (at := bisect.bisect_right(keys, after, start)) < len(keys) and keys[at].startswith(prefix):
            if len(rows) == min(PAGE, int(query.get('max-keys', PAGE))):
                token = after.encode().hex()
                break
            after = keys[at]
            if delimiter and (end := after.find(delimiter, len(prefix))) >= 0:
                rows.append(tags(CommonPrefixes=tags(Prefix=escape(after[:end] + delimiter))))
                after = after[:end] + delimiter + '\U0010ffff'
            else:
                rows.append(f'<Contents>{self.versions[after][0].row}</Contents>')
        head = tags(KeyCount=len(rows), IsTruncated=bool(token), NextContinuationToken=token)
        return document(ListBucketResult=head + ''.join(rows))

    def versions_after(self, prefix, delimiter, last_key, last_id):
        """Yields (key, version), and (common prefix, None) once for the keys with the delimiter after the prefix."""
        at = bisect.bisect_left(self.all_keys, max(prefix, last_key))
        while at < len(self.all_keys) and (key := self.all_keys[at]).startswith(prefix):
            if delimiter and (end := key.find(delimiter, len(prefix))) >= 0:
                if (common := key[:end] + delimiter) > last_key:
                    yield common, None
                at = bisect.bisect_left(self.all_keys, common + '\U0010ffff')
            else:
                yield from ((key, each) for each in self.versions[key] if key != last_key or each.id < last_id)
                at += 1

    def list_versions(self, query):
        """Versions, delete markers and common prefixes each take one of the entries of a page."""
        names = 'prefix', 'delimiter', 'key-marker', 'version-id-marker'
        rest, head, rows = self.versions_after(*(query.get(name, '') for name in names)), tags(IsTruncated=False), []
        for key, version in itertools.islice(rest, min(PAGE, int(query.get('max-keys', PAGE)))):
            if not version:
                rows.append(tags(CommonPrefixes=tags(Prefix=escape(key))))
                continue
            row = version.row + tags(VersionId=version.id, IsLatest=version is self.versions[key][0])
            rows.append(tags(DeleteMarker=row) if version.data is None else tags(Version=row))
        if rows and next(rest, None):
            head = tags(IsTruncated=True, NextKeyMarker=escape(key), NextVersionIdMarker=version and version.id)
        return document(ListVersionsResult=head + ''.join(rows))
