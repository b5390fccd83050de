# A pattern without a match, or an ACL that locks out its author, must not make the command fail.
zooctl create -p /app/config 1; zooctl export /app app.yaml; zooctl create -p /app/old/x 1
zooctl apply app.yaml --prune --ignore /other/locks
zooctl cp /app /tmp/app --ignore '/**/tmp'
zooctl acl rm -r /app digest:nobody
zooctl create /readonly; zooctl acl set /readonly world:anyone:r
zooctl create -p --acl world:anyone:cdra /team/a/b v
zooctl create /gate note; zooctl barrier clear /gate
zooctl create -p /used/child; zooctl rm /used/child; zooctl barrier set /used
zooctl create -p /closed/there; zooctl acl set /closed world:anyone:rda; zooctl create -p /closed/there; zooctl latch create /closed/there 1
