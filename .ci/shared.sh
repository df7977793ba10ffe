# The optional step `shared`: the large collection of recordings and its checks, if it lies beside the checkout.

readonly shared=../shared

# Cases that reject a correct answer, each with the reason in a comment. They count as skipped.
# An entry is the step and the name that its check prints, such as shared-wanted:cluster/steady.pcap.gz
readonly exempt=()

# Its parts run side by side like steps, the longest first.
shared_parts=$(echo shared-{promises,pages,faults,use,next,worse,ease,open,terminal,released,wanted,todo,pending,cases,captures,messages,foreign,traffic,answers,library})
[ -d "$shared/tools" ] || shared_parts=shared

step_shared() { skip "it is optional, and there is no $shared beside the checkout"; }
step_shared-captures() { warm shared_check captures; }
step_shared-cases() { warm shared_check captures --dir "$shared/cases"; }
step_shared-wanted() { warm shared_check captures --dir "$shared/wanted"; }
step_shared-next() { warm shared_check captures --dir "$shared/next"; }
step_shared-foreign() { warm shared_check foreign; }
step_shared-promises() { shared_check promises; }
step_shared-traffic() { warm shared_check traffic; }
step_shared-worse() { warm shared_check worse; }
step_shared-use() { warm shared_check use; }
step_shared-ease() { shared_check ease; }
step_shared-open() {
  warm shared_check captures --dir "$shared/open"
  run_checker "$shared/open/safe/check.mjs"
  run_checker "$shared/open/core/check-memory.mjs"
}
step_shared-answers() { shared_check answers; }
step_shared-released() { warm shared_check released; }
step_shared-library() { shared_check library; }
step_shared-terminal() {
  shared_check terminal
  run_checker "$shared/todo/review/check.mjs"
}
step_shared-todo() { warm shared_check captures --dir "$shared/todo"; }
step_shared-pending() {
  local pending=$shared/pending
  # `warm` can't run the oracle's cases that need a terminal, so `quick_start` speeds those up.
  quick_start warm run_checker "$pending/oracle/check.mjs"
  quick_start run_checker "$pending/review/check.mjs"
  quick_start run_checker "$pending/pages/check.mjs"
  local folder
  for folder in configs cluster software; do
    warm shared_check captures --dir "$pending/$folder"
    quick_start shared_check pages --dir "$pending/$folder"
  done
  warm shared_check captures --dir "$pending/review"
}
step_shared-faults() { warm run_checker "$shared/pending/faults/check.mjs"; }
step_shared-pages() { quick_start shared_check pages --all; }
step_shared-messages() { offline check node "$shared/apis/compare.mjs" --expected "$shared/apis/expected"; }

# shared_check CHECK ARGUMENT..: runs the check on every case that is not exempt in this step.
shared_check() {
  local entry name not_exempt=
  for entry in "${exempt[@]}"; do
    [[ $entry == "$step":* ]] || continue
    name=${entry#*:}
    skip "$name is exempt"
    not_exempt+="(?!(.*/)?$(sed 's/[^[:alnum:]]/\\&/g' <<< "$name")(\\.(expected|truth)\\.json)?$)"
  done
  run_checker "$shared/tools/check-$1.mjs" "${@:2}" ${not_exempt:+--only "^$not_exempt"}
}

# run_checker SCRIPT ARGUMENT..: runs a script that checks cases, and counts its results. `warm` sets `preload`.
run_checker() { offline counted node ${preload:-} "$@"; }

# warm COMMAND..: makes the checker reuse one loaded kafka-dissect instead of starting a process for each case; see warm-cli.mjs.
warm() { preload=--import=./.ci/warm-cli.mjs "$@"; }
