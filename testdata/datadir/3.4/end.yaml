format: zooctl-export/1
root: /
---
path: /
data: root
---
path: /app
---
path: /app/counter
data: "124"
---
path: /app/größe
data_b64: AP8gYmluYXJ5
acl: ['world:anyone:r']
explicit_acls: true
---
path: /app/last0
data: end
---
path: /app/last1
data: end
---
path: /app/last2
data: end
---
path: /app/last3
data: end
---
path: /app/null
no_data: true
---
path: /app/secret
data: s
acl: ['world:anyone:r', 'digest:ann:IldhE0dfyOIqH/j6qx0JALTbX4E=:cdrwa']
explicit_acls: true
---
end: 10
stable: false
