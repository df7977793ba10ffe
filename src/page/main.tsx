import { render } from 'preact';
import { useEffect, useMemo, useState } from 'preact/hooks';
import type { PageData, Report, StoredFrame } from '../output/page/report.ts';
import type { Browser } from './context.ts';
import { Dissector, unpacked } from './dissector.ts';
import { titleOf } from './format.ts';
import { fragmentOf, parseView, type View } from './view.ts';
import { FileButton } from './views/controls.tsx';
import { ReportPage } from './views/report-page.tsx';

/** Safari refuses more than 100 changes of the URL in 10 seconds, which a held key would make. */
const URL_DELAY_MILLIS = 120;

function App({ written }: { readonly written: PageData | null }) {
  const [data, setData] = useState(written);
  const [view, setView] = useView();
  const [progress, setProgress] = useState<number | null>(null);
  const [status, setStatus] = useState('');
  const dissector = useMemo(() => new Dissector(setProgress), []);

  async function read(files: readonly File[]): Promise<void> {
    if (files.length === 0 || progress !== null) return;
    setProgress(0);
    setStatus(`Reading ${files.map(({ name }) => name).join(', ')} …`);
    try {
      setData(await dissector.ask({ kind: 'read', files }));
      if (data !== null) setView(parseView(''));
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
    if (data === null || progress !== null) return;
    document.title = `${titleOf(data.report)} – kafka-dissect`;
    document.documentElement.dataset['ready'] = titleOf(data.report);
  });

  const message = useMemo(() => data && messageReader(data, dissector), [data, dissector]);
  return (
    <>
      <p role="status">{status}</p>
      {progress !== null ? (
        <progress value={progress} aria-label="Reading the captures" />
      ) : data && message ? (
        <ReportPage report={data.report} view={view} browser={{ setView, read, message }} />
      ) : (
        <div id="welcome">
          <h1>What happened in this Kafka cluster?</h1>
          <p>
            Drop captures here: pcap or pcapng, plain, compressed with gzip or zstd, or in a zip or tar archive. Several are read as one.
          </p>
          <FileButton label="Choose captures" onChoose={read} />
          <p class="soft">They are read on this machine.</p>
        </div>
      )}
    </>
  );
}

/** The view, kept in step with the URL's fragment. */
function useView(): [View, Browser['setView']] {
  const [view, setView] = useState(() => parseView(location.hash));
  useEffect(() => addEventListener('hashchange', () => setView(parseView(location.hash))), []);
  useEffect(() => {
    const timer = setTimeout(() => history.replaceState(null, '', fragmentOf(view)), URL_DELAY_MILLIS);
    return () => clearTimeout(timer);
  }, [view]);
  return [view, (change) => setView((before) => ({ ...before, ...change }))];
}

function messageReader({ report: { frames, topicNames, isRedacted }, bytes }: PageData, dissector: Dissector): Browser['message'] {
  const frameAt = (index: number) => {
    const facts = frames[index] as StoredFrame;
    return { facts, bytes: bytes.slice(...facts.stored) };
  };
  return ({ request, response, correlationId }, side) =>
    dissector.ask({
      kind: 'message',
      request: frameAt(request),
      response: side === 'request' || response === null ? null : frameAt(response),
      correlationId,
      topicNames,
      isRedacted,
    });
}

async function writtenData(): Promise<PageData> {
  const report = JSON.parse(new TextDecoder().decode(await unpacked('report-data'))) as Report;
  return { report, bytes: new Uint8Array(await unpacked('frames')) };
}

document.documentElement.classList.add('live');
const root = document.getElementById('app') as HTMLElement;
const written = root.hasChildNodes() ? await writtenData() : null;
root.replaceChildren();
render(<App written={written} />, root);
