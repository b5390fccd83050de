# Certificate names may contain colons and spaces.
zooctl create /node x --acl x509:CN=system:node:a1:cdrwa,world:anyone:cdrwa 2>&1 >/dev/null | wc -l
zooctl create /web x --acl 'x509:CN=web auth:r,world:anyone:cdrwa'
