# One version reads the state of a cluster with a container interval that the other has started.
"$A" cluster run -n 1 --container-interval 1h -- "$B" cluster status

# A plugin bundles its own zooctl, which joins the proxy of another version.
cat >client.sh <<'END'
coproc "$B" cluster control
echo '{"id":1,"op":"up"}' >&"${COPROC[1]}"
read -r _ <&"${COPROC[0]}"
read -r _ <&"${COPROC[0]}"
echo '{"id":2,"op":"open","ensemble":1}' >&"${COPROC[1]}"
read -r reply <&"${COPROC[0]}"
[[ $reply =~ \"connect\":\"([^\"]+) ]]
"$B" -z "${BASH_REMATCH[1]}" create /through-both-proxies
exec {COPROC[1]}>&-
wait
END
"$A" proxy --fixtures --log trace -- bash -e client.sh
grep -q /through-both-proxies trace
