/** What follows a topic's name in a table, a heading or a chart, if only consumers' commits and subscriptions link it to its id. */
export function inferredMark({ isNameInferred }: { readonly isNameInferred?: boolean }): ' (name inferred)' | '' {
  return isNameInferred ? ' (name inferred)' : '';
}
