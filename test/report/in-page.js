// Runs inside the page: asks the page's own worker to dissect a capture, as the page does when one is dropped.
globalThis.dissectInPage = async (name, base64) => {
  const bytes = (text) => Uint8Array.from(atob(text), (sign) => sign.charCodeAt(0));
  const packed = new Blob([bytes(document.getElementById('worker').textContent)]);
  const script = await new Response(packed.stream().pipeThrough(new DecompressionStream('gzip'))).blob();
  globalThis.workerPolicy ??= trustedTypes.createPolicy('worker', { createScriptURL: (url) => url });
  const worker = new Worker(globalThis.workerPolicy.createScriptURL(URL.createObjectURL(script)));
  const reply = await new Promise((resolve) => {
    worker.onmessage = ({ data }) => data.id === 1 && resolve(data);
    worker.postMessage({ id: 1, kind: 'read', files: [new File([bytes(base64)], name)] });
  });
  worker.terminate();
  if (reply.failure !== undefined) throw new Error(`${name}: ${reply.failure}`);
  return reply.answer.report;
};
