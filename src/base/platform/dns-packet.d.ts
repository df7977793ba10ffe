declare module 'dns-packet' {
  export const question: { decode(message: Uint8Array, offset: number): { readonly name: string; readonly type: string } };
}
