import { unpacked } from './unpacked.ts';
import type { Reply, WorkerRequest, WorkerResults } from './worker-messages.ts';

/**
 * The client of the Web Worker, which reads captures and decodes messages so that the report stays responsive. The first request starts the
 * worker.
 */
export class Dissector {
  readonly #onProgress: (share: number) => void;
  readonly #pending = new Map<number, { resolve(answer: never): void; reject(error: Error): void }>();
  #worker: Promise<Worker> | null = null;
  #lastRequestId = 0;

  /** `onProgress` receives the fraction of the work done, from 0 to 1. */
  constructor(onProgress: (share: number) => void) {
    this.#onProgress = onProgress;
  }

  async ask<Kind extends WorkerRequest['kind']>(question: WorkerRequest & { readonly kind: Kind }): Promise<WorkerResults[Kind]> {
    this.#worker ??= this.#start();
    const worker = await this.#worker;
    const id = ++this.#lastRequestId;
    return new Promise((resolve, reject) => {
      this.#pending.set(id, { resolve, reject });
      worker.postMessage({ id, ...question });
    });
  }

  /** Starts a classic worker from a blob: a report opened from a file can't load a worker by URL, nor start a module worker. */
  async #start(): Promise<Worker> {
    const url = URL.createObjectURL(new Blob([await unpacked('worker')], { type: 'text/javascript' }));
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

declare global {
  interface Window {
    /** https://www.w3.org/TR/trusted-types/; TypeScript's DOM library doesn't declare it yet. */
    readonly trustedTypes?: {
      createPolicy<Rules>(name: string, rules: Rules): Rules;
    };
  }
}
