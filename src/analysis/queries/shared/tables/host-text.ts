/** A host as rows show it: an IPv6 address is put in brackets. */
export function hostText(host: string): string {
  return host.includes(':') ? `[${host}]` : host;
}
