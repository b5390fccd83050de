#compdef zooctl
# zsh completion for zooctl
_zooctl() {
    local MATCH MBEGIN MEND match mbegin mend answer one directive typed=$QIPREFIX$PREFIX${compstate[quote]#\$}
    local -a values shown before
    local -i dash=${words[(i)--]}
    if (( dash < CURRENT )); then # after --, complete the command that zooctl runs
        shift dash words
        (( CURRENT -= dash ))
        _normal
        return
    fi
    for one in "${(@)words[2,CURRENT-1]}"; do
        # Expand a variable only if it forms a whole word. (Q) removes quotes without expanding anything.
        if [[ $one =~ '^"?\$\{?([A-Za-z_][A-Za-z0-9_]*)\}?"?$' ]]; then before+=("${(P)match[1]}"); else before+=("${(Q)one}"); fi
    done
    answer=$(ZOOCTL_COMPLETE_PARENTS=1 "${${(Q)words[1]}/#\~\//$HOME/}" __complete "${before[@]}" "${(Q)typed}" 2>/dev/null) || return
    for one in "${(@f)answer}"; do
        directive=${one#:}
        values+=("${one%%$'\t'*}")
        shown+=("${one/$'\t'/  -- }")
    done
    values[-1]=() shown[-1]=() # the last line is cobra's directive: 2 means no trailing space, 4 no file completion
    if (( ! ${#values} )); then
        (( directive & 4 )) || _files
        return
    fi
    [[ $PREFIX != --*=* ]] || compset -P '*='
    if (( directive & 2 )); then
        compadd -S '' -l -d shown -a -- values
    else
        compadd -l -d shown -a -- values
    fi
}
if [[ $funcstack[1] = _zooctl ]]; then
    _zooctl "$@"
else
    (( $+functions[compdef] )) || { autoload -U compinit && compinit -i; }
    compdef _zooctl zooctl
fi
