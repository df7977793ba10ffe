import { renderToString } from 'preact-render-to-string';
import type { FillReport } from '../output/report/report.ts';
import { titleOf } from './format.ts';
import { parseView } from './view.ts';
import { ReportView } from './views/report-view.tsx';

/**
 * Runs in the `report` command. Renders the views into the file, so that findings, lanes and tables are readable without scripts, as in the
 * preview of an attachment.
 */
export const fillReport: FillReport = (empty, report, packed) => {
  const contents = {
    app: renderToString(<ReportView report={report} view={parseView('')} browser={null} />),
    'report-data': packed.report,
    frames: packed.bytes,
  };
  return empty
    .replace('<title>kafka-dissect</title>', () => renderToString(<title>{titleOf(report)} – kafka-dissect</title>))
    .replace(/ id="(app|report-data|frames)">/g, (tag, id: keyof typeof contents) => tag + contents[id]);
};
