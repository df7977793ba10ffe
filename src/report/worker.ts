import { prepareZstd } from '../base/platform/browser/zstd.ts';
import { messageView } from '../output/report/message-view.ts';
import { messages } from '../protocol/schema/generated/messages.ts';
import { Schemas } from '../protocol/schema/schemas.ts';
import { reportOfFiles } from './dropped-files.ts';
import type { Reply, WorkerRequest } from './worker-messages.ts';

/** The part of a worker's global scope that we use. TypeScript's worker types conflict with its DOM types, so both can't be loaded. */
interface WorkerScope {
  onmessage: (event: { readonly data: { readonly id: number } & WorkerRequest }) => void;
  postMessage(reply: Reply): void;
}

const scope = globalThis as unknown as WorkerScope;
const schemas = new Schemas();
schemas.add(messages);

scope.onmessage = async ({ data }) => {
  const { id } = data;
  const onProgress = (share: number) => scope.postMessage({ share });
  try {
    await prepareZstd();
    scope.postMessage({ id, answer: data.kind === 'read' ? await reportOfFiles(data.files, onProgress) : messageView(schemas, data) });
  } catch (error) {
    scope.postMessage({ id, failure: (error as Error).message });
  }
};
