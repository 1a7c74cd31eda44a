// Stores a run's facts in the first line of its history file, and reads them back. The details are top-level fields,
// and the other facts are in the field `report`. Earlier releases saved only flat fields.
import { ClusterError, tryOrUndefined } from '@corral/kit';
import { HistoryFormatError } from '@corral/history-checker';
import type { HistoryMetadata } from '@corral/history-checker';
import * as v from 'valibot';
import { classifyRunError, findingKinds } from './facts.js';
import type { Note, RunFacts } from './facts.js';

const texts = v.array(v.string());
const figure = v.nullable(v.number());

/** The file may have been edited. The kinds of notes are not listed, because an unknown one is only ignored. */
const reportSchema = v.object({
  target: v.picklist(['history', 'etcd', 'client', 'probes']),
  findings: v.array(v.object({ kind: v.picklist(findingKinds), text: v.string() })),
  gaps: v.array(
    v.looseObject({
      kind: v.picklist(['missed', 'unproven', 'out-of-time', 'unavailable', 'left-out', 'limit']),
      subject: v.string(),
      reason: v.string(),
    }),
  ),
  rounds: v.array(v.looseObject({ text: v.string() })),
  notes: v.array(v.looseObject({ kind: v.string(), names: v.optional(texts) })),
  table: v.array(
    v.object({
      round: figure,
      service: v.string(),
      fault: v.string(),
      failedMs: figure,
      failedRequests: v.nullable(v.picklist(['none', 'reads', 'writes', 'all'])),
      recoveryMs: figure,
      note: v.string(),
    }),
  ),
});

export function toMetadata({ details, ...report }: RunFacts): HistoryMetadata {
  return { ...details, report };
}

/** Throws `HistoryFormatError`. Fields of the user's own stay among the details. */
export function parseMetadata({ report, ...details }: HistoryMetadata): RunFacts {
  const parsed = v.safeParse(reportSchema, report ?? migrateFlatFields(details));
  if (parsed.success) return { ...(parsed.output as Omit<RunFacts, 'details'>), details };
  throw new HistoryFormatError(1, `invalid field report.${v.getDotPath(parsed.issues[0]) ?? ''}`);
}

/** Earlier releases saved only English, so this has to read it. A history of the user's own has none of these fields. */
function migrateFlatFields(
  meta: HistoryMetadata,
): Record<keyof Omit<RunFacts, 'details'>, unknown> {
  const read = (name: string): readonly string[] =>
    typeof meta[name] === 'string' ? [meta[name]] : [];
  const toTexts = (name: string, kind: Extract<Note, { text: string }>['kind']) =>
    read(name).flatMap((lines) => lines.split('\n').map((text) => ({ kind, text })));
  const toNames = (name: string, kind: Extract<Note, { names: unknown }>['kind']) =>
    read(name).map((list) => ({ kind, names: list.split(/,? /) }));
  const [trouble] = read('trouble');
  const code = (meta['troubleId'] ?? 'E_FAILED') as ClusterError['code'];
  const error = classifyRunError(trouble === undefined ? trouble : new ClusterError(code, trouble));
  const flags: Partial<Record<Note['kind'], boolean>> = {
    'no-fault': read('faults').some((text) => text.startsWith('none')),
    'shallow-probe': meta['isProbeShallow'] === true,
    'stalled-writes': 'stalledWrites' in meta,
    'may-redeliver': 'faultTable' in meta,
    'existing-cluster': meta['cluster'] === 'existing',
  };
  const target =
    'probes' in meta ? 'probes' : 'recovered' in meta ? 'client' : 'tested' in meta && 'etcd';
  return {
    target: target || 'history',
    findings: [
      ...read('violation').map((text) => ({ kind: 'violation', text })),
      ...error.findings,
    ],
    gaps: [
      ...error.gaps,
      ...read('missingEvidence').map((reason) => ({
        kind: 'unproven',
        subject: 'the run',
        reason,
      })),
      ...read('notCovered').map((subject) => ({
        kind: subject.includes('the run was too short') ? 'out-of-time' : 'left-out',
        subject,
        reason: '',
      })),
    ],
    rounds: [
      ...read('failedRound').map((text) => ({ text, hasFailed: true })),
      ...read('suspectedRounds').map((text) => ({ text, isSuspected: true })),
    ],
    notes: [
      ...Object.entries(flags).flatMap(([kind, isSet]) => (isSet ? { kind } : [])),
      ...toTexts('unexpectedExits', 'unexpected-exit'),
      ...toTexts('manualRecoveries', 'manual-recovery'),
      ...toTexts('clues', 'clue'),
      ...toTexts('warnings', 'warning'),
      ...read('sharingServices').map((names) => ({
        kind: 'warning',
        text: `no power loss reached the shared volumes of ${names}`,
      })),
      ...toNames('lateJobs', 'completed'),
      ...toNames('untouchedServices', 'untouched'),
      ...toNames('silentNodes', 'silent'),
      ...toNames('notTested', 'untested'),
    ],
    table: read('faultTable').flatMap((json) => tryOrUndefined((): unknown => JSON.parse(json))),
  };
}
