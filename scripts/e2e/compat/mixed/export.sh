# Each version imports what the other exported under a chroot.
"$A" create -p /app/db $'x\xe2\x80\xaey'
for copy in app.yaml app.json; do
  "$A" export /app "$copy"
  "$B" import "$copy" "/$copy"
  prints $'x\xe2\x80\xaey' "$B" get "/$copy/db"
done
"$A" cp /app folder
"$B" import folder /folder
"$B" exists /folder/db

# The export of a restricted tree lists every ACL, and the other version restores them.
"$A" create /private --acl ip:127.0.0.1:cdrwa
"$A" create /private/open --acl world:anyone:cdrwa
"$A" export /private private.yaml
"$A" rm -r /private
"$B" import private.yaml
prints ip:127.0.0.1:cdrwa "$B" acl get /private
prints world:anyone:cdrwa "$B" acl get /private/open
