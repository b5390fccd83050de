# bash completion for zooctl
_zooctl() {
    local answer one
    COMPREPLY=()
    # Export each variable that forms a whole word, as in -z $ZK, so that zooctl can expand it.
    if answer=$(for one in "${COMP_WORDS[@]}"; do [[ $one =~ ^\"?\$\{?([A-Za-z_][A-Za-z0-9_]*)\}?\"?$ ]] && export "${BASH_REMATCH[1]}"; done
        ZOOCTL_COMPLETE_PARENTS=1 ZOOCTL_COMPLETE_REST="${COMP_LINE:COMP_POINT}" "${1/#\~\//$HOME/}" completion bash --line="${COMP_LINE:0:COMP_POINT}" --word="$2" --width="$((COMP_TYPE == 63 ? COLUMNS : 0))" 2>/dev/null); then
        compopt +o default 2>/dev/null
        [[ -z $answer ]] || while IFS= read -r one; do COMPREPLY+=("$one"); done <<<"$answer"
    else
        compopt +o nospace 2>/dev/null
        [[ $3 != -- ]] || while IFS= read -r one; do COMPREPLY+=("$one"); done < <(compgen -c -- "$2")
    fi
}
complete -o default -o nospace -F _zooctl zooctl
