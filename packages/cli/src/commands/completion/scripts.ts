// The shell completion scripts. Each script passes the command line up to the cursor to `corral __complete`,
// without evaluating the line, and completes file names if there are no candidates. Users save these scripts,
// so the arguments and the output of `corral __complete` must stay compatible.
//
// The bash script of `@bomb.sh/tab` 0.0.23 evaluates the unfinished line, so there Tab would run a `$(…)` in it.

export type Shell = keyof typeof scripts;

/** The script for bash. It needs no bash-completion package, and uses only features of macOS's bash 3.2. */
const bash = `_corral() {
  local value description
  COMPREPLY=()
  while IFS=$'\\t' read -r value description; do
    # Bash usually replaces only the part of a word after "=" or ":".
    [[ $2 == *[=:]* ]] || value=\${value##*[=:]}
    [[ -z $value ]] || COMPREPLY+=("$value")
  done <<<"$(corral __complete "\${COMP_LINE:0:COMP_POINT}" 2>/dev/null)"
}
complete -o default -o bashdefault -F _corral corral
`;

const zsh = `#compdef corral
_corral() {
  local -a candidates
  candidates=(\${(f)"$(corral __complete "\${words[1,CURRENT-1]} $PREFIX" 2>/dev/null)"})
  if (( $#candidates )); then
    candidates=("\${(@)candidates//:/\\\\:}")
    candidates=("\${(@)candidates/$'\\t'/:}")
    _describe corral candidates
  else
    compset -P '*='
    _files
  fi
}
if [[ \${funcstack[1]-} == _corral ]]; then
  # The script was loaded from a directory in fpath.
  _corral
else
  (( $+functions[compdef] )) || { autoload -Uz compinit && compinit }
  compdef _corral corral
fi
`;

const fish = `function __corral_has_candidates
    set -l words (commandline -opc | string escape)
    set -l current (commandline -ct)
    set -g __corral_candidates (corral __complete "$words $current" 2>/dev/null)
    set -q __corral_candidates[1]
end
complete -c corral -e
complete -c corral -f -n __corral_has_candidates -a '$__corral_candidates'
`;

export const scripts = { bash, zsh, fish };
