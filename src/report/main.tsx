// The HTML report: the code that runs in the browser. tools/report.ts bundles this folder into one file, dist/report.html.
//
// analysis/queries/report/ computes the report's findings, timeline lanes and chart series from the cluster model. A second pass over the
// captures collects the exchanges that are their evidence (output/report/). The views in views/ are Preact components (https://preactjs.com)
// of that data and of the URL fragment (view.ts). The charts are plain SVG (views/plot.tsx).
//
// The `report` command renders the same views into the file, for readers without scripts (fill-report.tsx). Captures dropped on it are
// read by a Web Worker (worker.ts). The terminal and the report draw message trees from the same rows (output/tree/message-rows.ts).

import { render } from 'preact';
import { useEffect, useLayoutEffect, useMemo, useState } from 'preact/hooks';
import type { Report, ReportData, StoredFrame } from '../output/report/report.ts';
import type { Browser } from './context.ts';
import { Dissector } from './dissector.ts';
import { titleOf } from './format.ts';
import { unpacked } from './unpacked.ts';
import { useView } from './use-view.ts';
import { blankView, type View } from './view.ts';
import { awaitsCaptures } from './view-history.ts';
import { FileButton } from './views/controls.tsx';
import { ReportView } from './views/report-view.tsx';

function App({ embedded }: { readonly embedded: ReportData | null }) {
  const [data, setData] = useState(embedded);
  const [progress, setProgress] = useState<number | null>(null);
  const [status, setStatus] = useState('');
  const dissector = useMemo(() => new Dissector(setProgress), []);

  async function read(files: readonly File[]): Promise<void> {
    if (files.length === 0 || progress !== null) return;
    setProgress(0);
    setStatus(`Reading ${files.map(({ name }) => name).join(', ')} …`);
    try {
      setData(await dissector.ask({ kind: 'read', files }));
      setStatus('');
    } catch (error) {
      setStatus((error as Error).message);
    }
    setProgress(null);
  }

  useEffect(() => {
    window.ondragover = (event) => event.preventDefault();
    window.ondrop = (event) => {
      event.preventDefault();
      void read([...(event.dataTransfer?.files ?? [])]);
    };
  });

  // The status is at the top. After a failure, the previous report is rendered again, and has just scrolled to its last choice.
  useLayoutEffect(() => {
    if (status !== '') scrollTo(0, 0);
  }, [status]);

  function content() {
    if (progress !== null) return <progress value={progress} aria-label="Reading the captures" />;
    if (data === null) return <Welcome onChoose={read} />;
    return <ShownReport data={data} capture={data === embedded ? '' : captureKey(data.report)} dissector={dissector} read={read} />;
  }

  return (
    <>
      <p role="status">{status}</p>
      {content()}
    </>
  );
}

interface ShownReportProps extends Pick<Browser, 'read'> {
  readonly data: ReportData;
  readonly capture: View['capture'];
  readonly dissector: Dissector;
}

/** It is removed while captures are read, so each report begins with a state of its own. */
function ShownReport({ data, capture, dissector, read }: ShownReportProps) {
  const { report } = data;
  const { view, setView, navigate } = useView(report, capture);
  const message = useMemo(() => messageReader(data, dissector), [data, dissector]);

  useEffect(() => {
    document.title = [view.page, titleOf(report), 'kafka-dissect'].filter(Boolean).join(' – ');
    document.documentElement.dataset['ready'] = titleOf(report);
  });

  return (
    <>
      <AwaitedCaptures view={view} />
      <ReportView report={report} view={view} browser={{ setView, navigate, read, message }} />
    </>
  );
}

function AwaitedCaptures({ view }: { readonly view: View }) {
  if (!awaitsCaptures(view)) return null;
  return (
    <p id="awaited" class="banner">
      This URL has a view of captures that are not in this file. Open or drop them again to restore the view.
    </p>
  );
}

/** It is the same if the same captures are dropped again, under any names. */
function captureKey({ edges: [start = 0], record: { packets, bytes } }: Report): View['capture'] {
  return [start, packets, bytes].map((number) => Math.round(number).toString(36)).join('-');
}

function Welcome({ onChoose }: { readonly onChoose: Browser['read'] }) {
  return (
    <div id="welcome">
      <h1>What happened in this Kafka cluster?</h1>
      <AwaitedCaptures view={blankView('')} />
      <p>Drop captures here: pcap or pcapng, plain, compressed with gzip or zstd, or in a zip or tar archive. Several are read as one.</p>
      <FileButton label="Choose captures" onChoose={onChoose} />
      <p class="soft">They are read on this machine.</p>
    </div>
  );
}

function messageReader({ report: { frames, topicNames, isRedacted }, bytes }: ReportData, dissector: Dissector): Browser['message'] {
  const frameAt = (index: number) => {
    const facts = frames[index] as StoredFrame;
    return { facts, bytes: bytes.slice(...facts.stored) };
  };
  return ({ request, response, correlationId }, side) =>
    dissector.ask({
      kind: 'message',
      request: request === null ? null : frameAt(request),
      response: side === 'request' || response === null ? null : frameAt(response),
      correlationId,
      topicNames,
      isRedacted,
    });
}

async function embeddedData(): Promise<ReportData> {
  const report = JSON.parse(new TextDecoder().decode(await unpacked('report-data'))) as Report;
  return { report, bytes: new Uint8Array(await unpacked('frames')) };
}

document.documentElement.classList.add('live');
const root = document.getElementById('app') as HTMLElement;
const embedded = root.hasChildNodes() ? await embeddedData() : null;
root.replaceChildren();
render(<App embedded={embedded} />, root);
