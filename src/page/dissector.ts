import { storedScript, textIn } from './stored-script.ts';
import type { Reply, WorkerRequest, WorkerResults } from './worker-messages.ts';

/**
 * The client of the Web Worker, which reads captures and decodes messages so that the page stays responsive. The first request starts the
 * worker.
 */
export class Dissector {
  readonly #onProgress: (share: number) => void;
  readonly #pending = new Map<number, { resolve(answer: never): void; reject(error: Error): void }>();
  #worker: Worker | null = null;
  #lastRequestId = 0;

  /** `onProgress` receives the fraction of the work done, from 0 to 1. */
  constructor(onProgress: (share: number) => void) {
    this.#onProgress = onProgress;
  }

  async ask<Kind extends WorkerRequest['kind']>(question: WorkerRequest & { readonly kind: Kind }): Promise<WorkerResults[Kind]> {
    this.#worker ??= this.#start();
    const worker = this.#worker;
    const id = ++this.#lastRequestId;
    return new Promise((resolve, reject) => {
      this.#pending.set(id, { resolve, reject });
      worker.postMessage({ id, ...question });
    });
  }

  /** Starts a classic worker from a blob: a page opened from a file can't load a worker by URL, nor start a module worker. */
  #start(): Worker {
    const url = URL.createObjectURL(new Blob([storedScript('worker')], { type: 'text/javascript' }));
    const policy = window.trustedTypes?.createPolicy('worker', { createScriptURL: (own: string) => own });
    const worker = new Worker(policy?.createScriptURL(url) ?? url);
    worker.addEventListener('message', ({ data }: MessageEvent<Reply>) => this.#onReply(data));
    worker.addEventListener('error', ({ message }) => this.#fail(message));
    return worker;
  }

  #onReply(reply: Reply): void {
    if ('share' in reply) {
      this.#onProgress(reply.share);
      return;
    }
    const pending = this.#pending.get(reply.id);
    this.#pending.delete(reply.id);
    if ('failure' in reply) pending?.reject(new Error(reply.failure));
    else pending?.resolve(reply.answer as never);
  }

  #fail(message: string): void {
    for (const { reject } of this.#pending.values()) reject(new Error(message));
    this.#pending.clear();
  }
}

/** Unpacks an element's content, which is gzip in base64. Base64 has no character that could end the element. */
export async function unpacked(id: string): Promise<ArrayBuffer> {
  const bytes = Uint8Array.from(atob(textIn(id)), (sign) => sign.charCodeAt(0));
  return new Response(new Blob([bytes]).stream().pipeThrough(new DecompressionStream('gzip'))).arrayBuffer();
}
