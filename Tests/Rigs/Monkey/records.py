"""Reads and changes the JSON of records. A number in a path is the index of a list."""
import datetime


def dig(value, path, default=None):
    for key in path.split('.'):
        if isinstance(value, list):
            value = {str(index): item for index, item in enumerate(value)}
        value = value.get(key) if isinstance(value, dict) else None
    return default if value is None else value


def replaced(value, path, new):
    """A copy with another value at a path; None removes it."""
    if not path:
        return new
    key, _, rest = path.partition('.')
    if new is None and dig(value, key) is None:
        return value
    child = replaced(dig(value, key), rest, new)
    if key.isdigit():
        items = list(value or [])
        items[int(key):int(key) + 1] = [] if child is None else [child]
        return items
    return {name: item for name, item in {**(value or {}), key: child}.items() if item is not None}


def condition(record, kind):
    return next((found for found in dig(record, 'status.conditions', []) if found['type'] == kind), {})


def seconds_of(text):
    return int(datetime.datetime.fromisoformat(text[:19] + '+00:00').timestamp())


def time_text(seconds):
    return datetime.datetime.fromtimestamp(seconds, datetime.timezone.utc).strftime('%Y-%m-%dT%H:%M:%SZ')
