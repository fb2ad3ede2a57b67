"""The oracle for what the report says about members with wrong data."""
import re

from life import Life
from records import dig


def accused(finding: dict) -> set[str]:
    """The members that a critical finding calls wrong, or wants replaced."""
    if finding['severity'] != 'Critical':
        return set()
    names = set(re.findall(r'(?:Stop etcd on|controller replaces) (\w+-\d+)', finding.get('remedy', '')))
    if finding.get('inspection', '').endswith('-consistency') and 'no majority' not in finding['message']:
        names.update(finding.get('members', []))
    return names


def check_accusations(life: Life) -> list[dict]:
    """Only a member that the monkey has damaged is accused; returns the findings that accuse it alone."""
    damaged, right = set(life.damaged), []
    for finding in dig(life.lab.report(life.current), 'findings', []):
        if sound := accused(finding) - damaged - life.damaged:
            life.complain('accused', f'{finding["code"]} accuses {sorted(sound)}, but the damage is in '
                                     f'{sorted(damaged)}: {finding["message"]}')
        elif accused(finding):
            right.append(finding)
    return right
