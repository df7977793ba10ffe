import { MAX_DELEGATION_TOKENS } from '../../limits.ts';
import { textAt } from '../../protocol/decode/content.ts';
import type { Decoded } from '../../protocol/decode/decoded.ts';
import { bodyEntry, childEntries, memberEntry } from '../../protocol/decode/walk.ts';

/** The owners of delegation tokens, from the responses to CreateDelegationToken and DescribeDelegationToken (KIP-48). */
export class TokenOwners {
  readonly #owners = new Map<string, string>();

  learn(response: Decoded): void {
    const body = bodyEntry(response);
    this.#note(response, body);
    for (const token of childEntries(response, memberEntry(response, body, 'tokens'))) this.#note(response, token);
  }

  /** Null if the capture doesn't show the token's owner. */
  of(tokenId: string): string | null {
    return this.#owners.get(tokenId) ?? null;
  }

  #note(response: Decoded, struct: number): void {
    const id = textAt(response, memberEntry(response, struct, 'tokenId'));
    const owner = textAt(response, memberEntry(response, struct, 'principalName'));
    if (id && owner !== null && this.#owners.size < MAX_DELEGATION_TOKENS) this.#owners.set(id, owner);
  }
}
