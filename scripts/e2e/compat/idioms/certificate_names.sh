# Certificate names may contain colons and spaces. These servers have no TLS and reject the ACLs, so only zooctl's
# warnings show how it parsed the names.
zooctl create /node x --acl x509:CN=system:node:a1:cdrwa,world:anyone:cdrwa 2>errors; wc -l <errors
zooctl create /web x --acl 'x509:CN=web auth:r,world:anyone:cdrwa' 2>errors; wc -l <errors
