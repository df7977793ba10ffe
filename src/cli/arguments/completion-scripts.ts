/** Shells that have a completion script. */
export const shells = ['bash', 'zsh', 'fish'] as const;
export type Shell = (typeof shells)[number];

/**
 * The completion script of each shell. It gets its candidates from kafka-dissect, and completes file names if there are none. The script
 * sets SHELL to choose the format of the candidates, because the user's login shell may differ from the running one.
 *
 * yargs has such scripts too, but the one for bash splits `topic:orders` at the colon, and the one for fish offers no files.
 */
export const completionScripts: Readonly<Record<Shell, string>> = {
  // bash splits words at = and :, and replaces only the part after the last of these.
  bash: `# Completion for bash. In ~/.bashrc:  source <(kafka-dissect completion bash)
_kafka_dissect() {
  local line=\${COMP_LINE:0:COMP_POINT} last=\${COMP_WORDS[COMP_CWORD]} words word kept found
  read -ra words <<< "$line"
  [[ $line == *[[:space:]] ]] && words+=("")
  word=\${words[\${#words[@]}-1]}
  [[ $last == [=:] ]] && last=
  kept=\${word%"$last"}
  COMPREPLY=()
  while IFS= read -r found; do
    [[ $found == *: ]] && compopt -o nospace 2>/dev/null
    [[ -e $found ]] && compopt -o filenames 2>/dev/null
    COMPREPLY+=("\${found#"$kept"}")
  done < <(SHELL=bash kafka-dissect --get-yargs-completions "\${words[@]}" 2>/dev/null)
}
complete -o bashdefault -o default -F _kafka_dissect kafka-dissect
`,
  zsh: `#compdef kafka-dissect
# Completion for zsh. In ~/.zshrc:  source <(kafka-dissect completion zsh)
_kafka_dissect() {
  local -a found space
  found=(\${(f)"$(SHELL=zsh kafka-dissect --get-yargs-completions "\${(@)words[1,CURRENT]}" 2>/dev/null)"})
  (( \${#found} )) || { _files; return }
  [[ \${found[1]} == *\\: ]] && space=(-S '')
  _describe value found "\${(@)space}"
}
if [[ "\${zsh_eval_context[-1]}" == loadautofunc ]]; then
  _kafka_dissect "$@"
else
  (( \${+functions[compdef]} )) || { autoload -Uz compinit && compinit -i }
  compdef _kafka_dissect kafka-dissect
fi
`,
  fish: `# Completion for fish:  kafka-dissect completion fish > ~/.config/fish/completions/kafka-dissect.fish
function __kafka_dissect
    set -l found (env SHELL=fish kafka-dissect --get-yargs-completions (commandline -opc) (commandline -ct) 2>/dev/null)
    if set -q found[1]
        printf '%s\\n' $found
    else
        __fish_complete_path (commandline -ct)
    end
end
complete -c kafka-dissect -f -a '(__kafka_dissect)'
`,
};
