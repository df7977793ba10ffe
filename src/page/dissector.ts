import { decompress } from 'fzstd';
import { fromBase85 } from '../base/text/base85.ts';
import type { Answers, Question, Reply } from './questions.ts';

/** Asks the worker, which dissects captures and takes messages apart while the page stays responsive. It is started by the first question. */
export class Dissector {
  readonly #onProgress: (share: number) => void;
  readonly #waiting = new Map<number, { resolve(answer: never): void; reject(error: Error): void }>();
  #worker: Worker | null = null;
  #asked = 0;

  /** `onProgress` is told the share of a capture that was read. */
  constructor(onProgress: (share: number) => void) {
    this.#onProgress = onProgress;
  }

  async ask<Kind extends Question['kind']>(question: Question & { readonly kind: Kind }): Promise<Answers[Kind]> {
    this.#worker ??= this.#start();
    const worker = this.#worker;
    const id = ++this.#asked;
    return new Promise((resolve, reject) => {
      this.#waiting.set(id, { resolve, reject });
      worker.postMessage({ id, ...question });
    });
  }

  /** From a blob: a page opened from a file may start no worker otherwise, and none that is a module. */
  #start(): Worker {
    const script = decompress(fromBase85(textIn('worker'))) as Uint8Array<ArrayBuffer>;
    const url = URL.createObjectURL(new Blob([script], { type: 'text/javascript' }));
    const policy = window.trustedTypes?.createPolicy('worker', { createScriptURL: (own) => own });
    const worker = new Worker((policy?.createScriptURL(url) ?? url) as string);
    worker.addEventListener('message', ({ data }: MessageEvent<Reply>) => this.#take(data));
    worker.addEventListener('error', ({ message }) => this.#fail(message));
    return worker;
  }

  #take(reply: Reply): void {
    if ('share' in reply) {
      this.#onProgress(reply.share);
      return;
    }
    const waiting = this.#waiting.get(reply.id);
    this.#waiting.delete(reply.id);
    if ('failure' in reply) waiting?.reject(new Error(reply.failure));
    else waiting?.resolve(reply.answer as never);
  }

  #fail(message: string): void {
    for (const { reject } of this.#waiting.values()) reject(new Error(message));
    this.#waiting.clear();
  }
}

function textIn(id: string): string {
  return (document.getElementById(id)?.textContent ?? '').trim();
}

/** What an element holds as base64 of gzip. No character of base64 could end the element. */
export async function unpacked(id: string): Promise<ArrayBuffer> {
  const bytes = Uint8Array.from(atob(textIn(id)), (sign) => sign.charCodeAt(0));
  return new Response(new Blob([bytes]).stream().pipeThrough(new DecompressionStream('gzip'))).arrayBuffer();
}

declare global {
  interface Window {
    /** https://www.w3.org/TR/trusted-types/; TypeScript's library has it not yet. */
    readonly trustedTypes?: {
      createPolicy(name: string, rules: { createScriptURL(url: string): string }): { createScriptURL(url: string): unknown };
    };
  }
}
