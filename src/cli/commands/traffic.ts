import type { TrafficRow } from '../../printed/traffic-rows.ts';
import { defineCommand } from '../command.ts';
import { filterOptions } from '../filter-options.ts';
import { answerOptions, captureOptions } from '../options.ts';
import { isFile } from '../pager.ts';
import { redactOptions } from '../redact-option.ts';
import { runAnswer } from '../run-answer.ts';
import { captureNames } from '../run-settings.ts';
import { createTerminalTheme } from '../terminal.ts';

const ABOUT =
  "Shows who produces to and consumes from which topic, each partition's share, and each group's lag. With --interface or a pipe, a " +
  'terminal is redrawn every second until Ctrl-C.';

const ROWS = ['topic', 'flow', 'partition', 'group', 'lag'] as const satisfies readonly TrafficRow['type'][];

/** Says who writes, who reads, and who is behind. */
export const trafficCommand = defineCommand({
  command: 'traffic',
  describe: 'Show who writes, who reads, and who is behind',
  builder: (yargs) =>
    yargs
      .usage(ABOUT)
      .example('$0 traffic capture.pcap', 'clients, lag and partitions')
      .example('$0 traffic --resource topic:orders capture.pcap', 'who uses one topic')
      .example("$0 traffic -i eth0 --filter 'port 9092'", 'live, like top')
      .options(captureOptions)
      .options(filterOptions)
      .options(answerOptions)
      .option('rows', { choices: ROWS, requiresArg: true, describe: 'Print only the rows of this type, and all of them' })
      .options(redactOptions),
  async run(parsed) {
    const { showTraffic } = await import('../../output/tables/flow-tables.ts');
    const canRedraw = process.stdout.isTTY && process.env['TERM'] !== 'dumb' && (parsed.format ?? 'table') === 'table';
    if (canRedraw && (parsed.interface !== undefined || !captureNames(parsed, parsed._).every(isFile))) {
      const [{ liveTraffic }, theme] = await Promise.all([import('../live-traffic.ts'), createTerminalTheme(parsed)]);
      return runAnswer(parsed, (_, settings, redactor) => liveTraffic(settings, redactor, theme, parsed), showTraffic);
    }
    const { trafficAnswer } = await import('../../library/traffic.ts');
    return runAnswer(parsed, (_, settings) => trafficAnswer(settings), showTraffic);
  },
});
