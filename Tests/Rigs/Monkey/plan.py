"""What a seed decides: the shape of a life, and its steps."""
import collections
import random

PLACES = {'local': 5, 'imported': 2, 'hosts': 2, 'controllers': 1}
FEATURES = {'tls': 0.4, 'users': 0.3, 'log': 0.8, 'gateway': 0.4, 'standby': 0.15, 's3': 0.3, 'copy': 0.35,
            'key': 0.4, 'lock': 0.3, 'large': 0.35, 'often': 0.5}
# Among the lives in which retention can remove a segment; that is half of all lives.
AGES = {'old': 0.69}
# Among the Local clusters: the manifest names no field that protects.
MANIFESTS = {'defaults': 0.2}
EVERYWHERE = {'field': 12, 'backup': 3, 'restore_time': 3, 'restore_keys': 3, 'operation': 7, 'new_key': 3,
              'short_lease': 2, 'kill': 7, 'stop': 5, 'block': 5, 'kill_controller': 9, 'power_cut': 2,
              'storage_fails': 5, 'storage_loses': 5, 'merge': 3, 'diverge': 5, 'write_keys': 3, 'raise_alarm': 1,
              'apply_again': 6, 'stop_majority': 3}
LOCAL = {'scale': 8, 'upgrade': 6, 'setting': 5, 'bad_setting': 2, 'switch_users': 4, 'revert': 5, 'migrate': 9,
         'hibernate': 3, 'delete': 3, 'wipe': 6, 'lose_majority': 4, 'kill_gateway': 2,
         'disable_users': 1.5, 'grant_role': 0.5, 'lift_freeze': 1, 'write_after_rollback': 1,
         'forget_clients': 1.5, 'stop_controller': 1.5, 'undo_move': 1.5}
MACHINES = {**LOCAL, 'lose_machine': 8, 'drain': 4}
CAUSES = {'fill_disk': 2, 'take_port': 2, 'leave_force_flag': 2, 'stale_peer_url': 2, 'remove_member': 2,
          'forget_learner': 2, 'stop_service': 2, 'expire_certificate': 2}
SPLITS = {'wrong_owner': 4, 'force_cluster': 3, 'two_owners': 3}
STEPS = {'local': {**LOCAL, 'switch_tls': 4}, 'hosts': MACHINES, 'controllers': MACHINES,
         'imported': {'owner_replaces': 10, 'owner_compacts': 8, 'break_node': 6, 'erase_node': 6, 'cut_off_node': 4,
                      'lose_nodes': 6, 'owner_renews': 6, **CAUSES, **SPLITS}}

Step = collections.namedtuple('Step', 'number name pause seed')


class Plan:
    def __init__(self, seed, count, versions, weights, script=()):
        """A weight replaces that of a place or a step, or the probability of a feature. A script names first steps."""
        chance = random.Random(seed)

        def draw(table):
            return chance.choices(list(table), [weights.get(name, usual) for name, usual in table.items()])[0]

        self.seed = seed
        self.place = draw(PLACES)
        self.version = versions[int(chance.random() * len(versions))]
        self.size = chance.choice([1, 3, 3, 3, 3, 5])
        self.features = {name for name, usual in FEATURES.items() if chance.random() < weights.get(name, usual)}
        if self.place == 'imported':
            self.features -= {'gateway', 'standby'}
        elif self.place != 'local':
            self.features.add('tls')  # Members that other machines reach always have it.
        # Each step has its own seed, so it draws the same when other steps are left out.
        self.steps = [Step(number, draw({**EVERYWHERE, **STEPS[self.place]}),
                           chance.choice([0, 0.3, 1, 2, 3, 5, 8, 12, 20]), chance.random()) for number in range(count)]
        self.steps[:len(script)] = [step._replace(name=name, pause=0) for step, name in zip(self.steps, script)]
        is_short = random.Random(f'defaults {seed}').random() < weights.get('defaults', MANIFESTS['defaults'])
        if is_short and self.place != 'imported':
            self.features = self.features & {'gateway', 'standby', 'large'} | {'defaults', 'tls', 'log'}
        elif 'log' in self.features and not {'s3', 'lock'} <= self.features:
            if random.Random(f'age {seed}').random() < weights.get('old', AGES['old']):
                self.features.add('old')

    def __str__(self):
        return ' '.join([self.place, self.version, f'x{self.size}', *sorted(self.features)])


def shortest(steps, first_failing):
    """Leaves out ever smaller groups of steps. first_failing returns a list with which the life still fails."""
    size = len(steps)
    while steps and size:
        shorter = first_failing([steps[:at] + steps[at + size:] for at in range(0, len(steps), size)])
        if shorter is None:
            size //= 2
        else:
            steps, size = shorter, min(size, max(1, len(shorter) // 2))
    return steps
