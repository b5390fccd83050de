format: zooctl-export/1
root: /
---
path: /
data: root
---
path: /app
---
path: /app/config
data: v3
---
path: /app/counter
data: "24"
---
path: /app/größe
data_b64: AP8gYmluYXJ5
acl: ['world:anyone:r']
explicit_acls: true
---
path: /app/jobs
sequence: 2
---
path: /app/jobs/j-0000000000
data: first
---
path: /app/jobs/j-0000000001
data: second
---
path: /app/null
no_data: true
---
path: /app/secret
data: s
acl: ['digest:ann:IldhE0dfyOIqH/j6qx0JALTbX4E=:cdrwa', 'world:anyone:r']
explicit_acls: true
---
path: /crate
---
path: /crate/x
---
path: /lasting
---
end: 13
stable: false
