# E-mail about all clusters. notifier-chat.yaml has Slack and PagerDuty; `lodestone explain en.spec` lists all receivers.
apiVersion: v1
kind: Secret
metadata:
  name: mail-login
stringData:
  username: change-me
  password: change-me
---
apiVersion: lodestone.dev/v1alpha1
kind: EtcdNotifier
metadata:
  name: on-call
spec:
  email:
    server: smtp://mail.example.com:587     # with STARTTLS; smtps://mail.example.com:465 with TLS from the start
    from: etcd@example.com
    to: [on-call@example.com]
    credentialsSecretRef: {name: mail-login}
  severity: Warning          # Critical: only what needs action now
  # clusterSelector: {tier: gold}
  # namespaces: [team-a]
  silences:
    - reason: weekly maintenance
      window: {schedule: "0 2 * * 0", duration: 2h}
