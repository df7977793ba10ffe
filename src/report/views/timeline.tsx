import type { TargetedPointerEvent } from 'preact';
import { useState } from 'preact/hooks';
import { durationText } from '../../base/text/quantities.ts';
import { DAY_MILLIS } from '../../contract/time.ts';
import type { Report } from '../../output/report/report.ts';
import type { Lane, TimeSpan } from '../../wording/report.ts';
import { useReport } from '../context.ts';
import { clock, day, spanText } from '../format.ts';
import { ChartTrack } from './chart-track.tsx';
import { SelectedTime } from './controls.tsx';
import { FindingTrack } from './finding-track.tsx';
import { SubjectTracks } from './subject-tracks.tsx';
import { LaneTrack, MarkTrack } from './tracks.tsx';

/** A shorter drag is a click, which zooms out. */
const DRAG_PIXELS = 4;

interface Pointer {
  readonly x: number;
  readonly time: number;
}

export function hasTimeline(report: Report): boolean {
  const tracks = [report.findings.filter(({ span }) => span !== null), report.marks, lanesOf(report), report.charts];
  return report.edges.length > 0 && tracks.some(({ length }) => length > 0);
}

function lanesOf({ configs, brokers, groups, network }: Report): Lane[] {
  return [...configs, ...brokers, ...groups, ...network];
}

/** Findings, marks, lanes and charts over one time axis. Dragging selects a time and zooms to it. */
export function Timeline() {
  const { report, axis, zoomed, browser } = useReport();
  const [pointer, setPointer] = useState<Pointer | null>(null);
  const [anchor, setAnchor] = useState<Pointer | null>(null);
  const between = (one: Pointer, other: Pointer) =>
    zoomed.covering({ start: Math.min(one.time, other.time), end: Math.max(one.time, other.time) });
  const pointed = pointer && between(anchor ?? pointer, pointer);

  function locate({ currentTarget, target, clientX }: TargetedPointerEvent<HTMLElement>): Pointer | null {
    const plot = anchor === null ? (target as Element).closest('.plot') : currentTarget.querySelector('.plot');
    const box = plot?.getBoundingClientRect();
    return box ? { x: clientX, time: zoomed.start + ((clientX - box.left) / box.width) * (zoomed.end - zoomed.start) } : null;
  }

  function press(event: TargetedPointerEvent<HTMLElement>): void {
    const isOnFinding = (event.target as Element).closest('.span') !== null;
    const at = event.button === 0 && !isOnFinding ? locate(event) : null;
    if (at !== null) event.currentTarget.setPointerCapture(event.pointerId);
    setAnchor(at);
  }

  function release(event: TargetedPointerEvent<HTMLElement>): void {
    const at = locate(event);
    if (anchor && at) browser?.navigate({ time: Math.abs(at.x - anchor.x) < DRAG_PIXELS ? '' : axis.format(between(anchor, at)) });
    leave();
  }

  function leave(): void {
    setAnchor(null);
    setPointer(null);
  }

  function zoomOutOnEscape({ key, target }: KeyboardEvent): void {
    // In a search box, Escape clears the text.
    const isInSearchBox = (target as Element).matches('[type=search]');
    if (key === 'Escape' && !isInSearchBox) browser?.navigate({ time: '' });
  }

  return (
    <section id="timeline" aria-label="Charts" onKeyDown={zoomOutOnEscape}>
      <div class="axis">
        <Ruler pointed={pointed} />
      </div>
      <div
        class="tracks"
        onPointerDown={press}
        onPointerMove={(event) => setPointer(locate(event))}
        onPointerUp={release}
        onPointerLeave={leave}
      >
        <FindingTrack pointed={pointed} />
        <MarkTrack pointed={pointed} />
        {lanesOf(report).map((lane) => (
          <LaneTrack key={lane} lane={lane} pointed={pointed} />
        ))}
        {report.charts.map((chart) => (
          <ChartTrack key={chart.kind} id={`chart-${chart.kind}`} chart={chart} pointed={pointed} span={pointed ?? zoomed} />
        ))}
        <SubjectTracks pointed={pointed} />
      </div>
    </section>
  );
}

function Ruler({ pointed }: { readonly pointed: TimeSpan | null }) {
  const { axis, zoomed, selection, browser } = useReport();
  const { step, times } = zoomed.ticks();
  const [, interval = axis] = axis.intervals;
  const hint = browser ? (
    <>
      UTC, in steps of {durationText(interval.end - interval.start)}
      <span class="screen-only"> · drag to zoom</span>
    </>
  ) : (
    'UTC'
  );
  const caption = pointed ? spanText(pointed) : hint;
  const label = (time: number) => (time % DAY_MILLIS === 0 ? day(time) : clock(time, step < 1000 ? 3 : 0));
  return (
    <div class="track ruler">
      <div class="soft">{selection ? <SelectedTime time={pointed ?? selection} action="Zoom out" /> : caption}</div>
      <div class="plot">
        <svg aria-hidden="true">
          {times.map((time) => (
            <svg key={time} x={zoomed.x(time)} class="tick" aria-hidden="true">
              <line y1="17" y2="100%" />
              <text y="12" text-anchor="middle">
                {zoomed.share(time) < 0.95 && label(time)}
              </text>
            </svg>
          ))}
        </svg>
        {browser && (
          <>
            <Handle edge="start" />
            <Handle edge="end" />
          </>
        )}
      </div>
    </div>
  );
}

/** Moves one end of the selection with the keyboard. Its range is the whole capture, also while the timeline is zoomed. */
function Handle({ edge }: { readonly edge: keyof TimeSpan }) {
  const { view, axis, selection, browser } = useReport();
  const span = selection ?? { start: axis.start, end: axis.end };
  const move = (index: number) => {
    const moved = { ...span, [edge]: axis.edges[index] };
    // A refused move must render again too, which puts the handle back.
    if (moved.start < moved.end) browser?.navigate({ time: axis.format(moved) }, 'time handles');
    else browser?.setView({ time: view.time });
  };
  return (
    <input
      type="range"
      aria-label={`Selected time, ${edge}`}
      aria-valuetext={clock(span[edge])}
      max={axis.intervals.length}
      value={axis.edges.indexOf(span[edge])}
      onInput={({ currentTarget }) => move(currentTarget.valueAsNumber)}
    />
  );
}
