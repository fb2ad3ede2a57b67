# Messages to a Slack channel, and pages for critical problems. teams, weCom, dingTalk and feishu have the fields of slack.
apiVersion: v1
kind: Secret
metadata:
  name: slack
stringData:
  url: change-me             # the URL of the incoming webhook
---
apiVersion: lodestone.dev/v1alpha1
kind: EtcdNotifier
metadata:
  name: channel
spec:
  slack:
    urlSecretRef: {name: slack}
    # signingSecretRef: {name: robot}     # key: the signing secret; only for dingTalk and feishu
  dashboardURL: https://etcd.example.com:7420/ui/
---
# Create the Secret "pagerduty" with key: the integration key. Until then, the notifier sends nothing.
apiVersion: lodestone.dev/v1alpha1
kind: EtcdNotifier
metadata:
  name: pager
spec:
  pagerDuty:
    routingKeySecretRef: {name: pagerduty}
    # url: https://events.eu.pagerduty.com/v2/enqueue
  severity: Critical
  dashboardURL: https://etcd.example.com:7420/ui/
