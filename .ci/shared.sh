# The optional step `shared`: the large collection of recordings and its checks, if it lies beside the checkout. See CONTRIBUTING.md.

readonly shared=../shared

# Cases whose pattern rejects a correct answer, each with the reason in a comment. They count as skipped.
readonly exempt_wanted=()   # as in cluster/steady.pcap.gz
readonly exempt_next=()
readonly exempt_cases=()
readonly exempt_promises=() # as in typed/api-of-broker-log
readonly exempt_traffic=()  # as in steady.pcap.gz
readonly exempt_worse=()    # as in steady.some-connections
readonly exempt_use=()      # the check's whole title, in quotes

# Its parts run side by side like steps, the longest first.
shared_parts=$(echo shared-{promises,pages,use,next,worse,ease,open,terminal,released,wanted,todo,cases,captures,messages,foreign,traffic,answers,library})
[ -d "$shared/tools" ] || shared_parts=shared

step_shared() { skip "it is optional, and there is no $shared beside the checkout"; }
step_shared-captures() { warm shared_check captures; }
step_shared-cases() { exempt "${exempt_cases[@]}" && warm shared_check captures --dir "$shared/cases" --only "$only"; }
step_shared-wanted() { exempt "${exempt_wanted[@]}" && warm shared_check captures --dir "$shared/wanted" --only "$only"; }
step_shared-next() { exempt "${exempt_next[@]}" && warm shared_check captures --dir "$shared/next" --only "$only"; }
step_shared-foreign() { warm shared_check foreign; }
step_shared-promises() { exempt "${exempt_promises[@]}" && shared_check promises --only "$only"; }
step_shared-traffic() { exempt "${exempt_traffic[@]}" && warm shared_check traffic --only "$only"; }
step_shared-worse() { exempt "${exempt_worse[@]}" && warm shared_check worse --only "$only"; }
step_shared-use() { exempt "${exempt_use[@]}" && warm shared_check use --only "$only"; }
step_shared-ease() { shared_check ease; }
step_shared-open() {
  warm shared_check captures --dir "$shared/open"
  offline counted node "$shared/open/safe/check.mjs"
  offline counted node "$shared/open/core/check-memory.mjs"
}
step_shared-answers() { shared_check answers; }
step_shared-released() { warm shared_check released; }
step_shared-library() { shared_check library; }
step_shared-terminal() {
  shared_check terminal
  offline counted node "$shared/todo/review/check.mjs"
}
step_shared-todo() { warm shared_check captures --dir "$shared/todo" --only '/(configs|incidents|modern|review)/'; }
step_shared-pages() { warm shared_check pages --all; }
step_shared-messages() { offline check node "$shared/apis/compare.mjs" --expected "$shared/apis/expected"; }

shared_check() { offline counted node ${preload:-} "$shared/tools/check-$1.mjs" "${@:2}"; }
warm() { preload=--import=./.ci/warm-cli.mjs "$@"; }

# exempt NAME..: sets `only` to a regular expression that matches every other case.
exempt() {
  local name
  only=^
  for name; do
    skip "$name is exempt"
    only+="(?!(.*/)?$(sed 's/[^[:alnum:]]/\\&/g' <<< "$name")(\\.(expected|truth)\\.json)?$)"
  done
}
