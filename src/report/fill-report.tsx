import { renderToString } from 'preact-render-to-string';
import type { FillPage } from '../output/report/report.ts';
import { titleOf } from './format.ts';
import { parseView } from './view.ts';
import { ReportPage } from './views/report-view.tsx';

/**
 * Runs in the `report` command. Renders the views into the file, so that findings, lanes and tables are readable without scripts, as in the
 * preview of an attachment.
 */
export const fillPage: FillPage = (empty, report, packed) => {
  const contents = {
    app: renderToString(<ReportPage report={report} view={parseView('')} browser={null} />),
    'report-data': packed.report,
    frames: packed.bytes,
  };
  return empty
    .replace('<title>kafka-dissect</title>', () => renderToString(<title>{titleOf(report)} – kafka-dissect</title>))
    .replace(/ id="(app|report-data|frames)">/g, (tag, id: keyof typeof contents) => tag + contents[id]);
};
