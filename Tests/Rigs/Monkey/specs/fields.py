"""Edits that are drawn from the schema which the controller publishes, so that a new field takes part by itself."""
from lab import GROUP
from records import dig
from system import within

# With these the user permits a loss of data, or locks the client out.
NEVER = ('storage.medium', 'storage.acceptDataLoss', 'deletionPolicy', 'auth.users', 'auth.roles', 'auth.enabled')
# Any value of these leaves a cluster that the oracles can judge. The user takes other edits back.
LASTING = ('backup.compression', 'backup.jitter', 'backup.retention', 'backup.copies.0.retention', 'maintenance',
           'tuning.batchLimit', 'tuning.freelist', 'tuning.compactionBatchLimit', 'routing', 'analysis',
           'deletionProtection', 'backup.copiedKey')
BY_EXAMPLE = {'30s': ['200ms', '2s', '15s', '1m', '1h'], '8Gi': ['1Mi', '300Mi', '1Gi'], '500m': ['100m', '1']}


def draw_value(schema, name, chance, root):
    if 'properties' in schema:
        return {key: draw_value(schema['properties'][key], key, chance, root) for key in schema.get('required', [])}
    if 'items' in schema:
        return [draw_value(schema['items'], name, chance, root)]
    if 'additionalProperties' in schema:
        return {'monkey': draw_value(schema['additionalProperties'], name, chance, root)}
    if schema['type'] == 'boolean':
        return not schema.get('default', False)
    if schema['type'] == 'integer':
        low, high = schema.get('minimum', 1), schema.get('maximum', 5)
        return chance.choice([low, min(low + 2, high), high])
    texts = {'schedule': '* * * * *', 'path': f'{root}/elsewhere', 'walPath': f'{root}/elsewhere'}
    texts.update(dict.fromkeys(['endpoint', 'endpoints', 'proxy', 'metricsURLs', 'advertised', 'reachable',
                                'advertisedURLs'], 'http://127.0.0.1:9'))
    return chance.choice(schema.get('enum') or BY_EXAMPLE.get(schema.get('example')) or [texts.get(name, 'monkey')])


def fields(schema, path=''):
    """Yields the path and the schema of each field."""
    for name, field in ({'0': schema['items']} if 'items' in schema else schema.get('properties', {})).items():
        if 'properties' in field.get('items', field):
            yield from fields(field, f'{path}{name}.')
        elif not (path + name).startswith(NEVER):
            yield path + name, field


def step_field(life, chance):
    """Sets a field of the cluster or its gateway; tries others while the controller refuses."""
    lab = life.lab
    schemas = dig(within(40, lambda: lab.read(f'/openapi/v3/apis/{GROUP}')), 'components.schemas')
    is_gateway = chance.random() < 0.25 and lab.get('eg', 'door')
    kind, target = ('EtcdGateway', ('eg', 'door')) if is_gateway else ('EtcdCluster', None)
    for path, schema in chance.sample(list(fields(schemas[f'dev.lodestone.v1alpha1.{kind}']['properties']['spec'])), 8):
        value = draw_value(schema, path.split('.')[-1], chance, lab.root)
        life.may_hold |= path == 'holdLimit'
        if (life.edit(path, value, target, remember=False) if path.startswith(LASTING)
                else life.edit_for(chance.randrange(3, 30), path, value, target)):
            life.judged['fields'] += 1
            return
