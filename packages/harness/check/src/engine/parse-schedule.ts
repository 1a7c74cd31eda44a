// Reads and validates a schedule that a check has saved, or that the user has written.
import { ClusterError, decodeText, errorMessage, readLimitedSync } from '@corral/kit';
import {
  fields,
  integerIn,
  jsonObject,
  numberIn,
  oneOf,
  textMatching,
  validateJson,
} from '@corral/kit/schema';
import * as v from 'valibot';
import { isLinkKind, isNodeKind, listParameters } from '../faults.js';
import { parseValues } from '../parse-fault.js';
import { explainUnavailable, needsDisk, resolveRoles } from './layout.js';
import { effects, hitsNodes, preconditions, scheduledKinds } from './schedule.js';
import type { Schedule } from './schedule.js';
import type { Layout } from './layout.js';

const fileBytesMax = 16 * 1024 ** 2;
const dayMs = 86_400_000;

/** `source` is a schedule, or the path of its JSON file. Throws `ClusterError` E_CONFIG. */
export function readSchedule(source: Schedule | string): Schedule {
  const isPath = typeof source === 'string';
  try {
    const text = isPath && decodeText(readLimitedSync(source, fileBytesMax));
    const schedule = (text === false ? source : JSON.parse(text)) as Schedule;
    validate(schedule);
    return schedule;
  } catch (error) {
    throw new ClusterError(
      'E_CONFIG',
      `cannot use the schedule${isPath ? ` in ${source}` : ''}: ${errorMessage(error)}`,
      { cause: error, remedies: ['use the schedule.json from the results directory of a check'] },
    );
  }
}

/** Throws `ClusterError` E_CONFIG if the schedule was made for another target. `steps` are this target's named steps. */
export function requireMatchingLayout(
  { rounds }: Schedule,
  layout: Layout,
  steps: readonly string[] = [],
): void {
  const { unit = 'a voting member', targets, diskTargets, others } = layout;
  const findMisfit = (candidates: readonly string[], valid: readonly string[], text: string) =>
    candidates.flatMap((node) => (valid.includes(node) ? [] : `${node} ${text}`))[0];
  const reject = (what: string, problem: string | undefined): void => {
    if (problem === undefined) return;
    throw new ClusterError('E_CONFIG', `cannot replay the schedule's ${what}: ${problem}`, {
      remedies: ['use the cluster and the options with which the schedule was made'],
    });
  };
  for (const round of rounds) {
    reject('group', findMisfit(round.group ?? [], targets, `does not run ${unit}`));
    const { step, nodes: stepNodes = [], faults } = resolveRoles(round, layout, undefined);
    if (step !== undefined)
      reject(
        'step',
        findMisfit([step], steps, 'is not available in this check') ??
          findMisfit(stepNodes, targets, 'does not exist'),
      );
    for (const { kind, nodes, peers = [] } of faults) {
      const misfit = hitsNodes(kind)
        ? (findMisfit(nodes, targets, `does not run ${unit}`) ??
          findMisfit(needsDisk(kind) ? nodes : [], diskTargets, 'has no disk'))
        : findMisfit([...nodes, ...peers], [...targets, ...others], 'does not exist');
      reject(kind, misfit ?? explainUnavailable(kind, layout));
    }
    for (const { kind, nodes, unit: killedUnit } of round.faults) {
      if (killedUnit === undefined) continue;
      const hosts = layout.nodesByUnit?.[killedUnit];
      // The node that a role stands for is not known yet.
      const namedNodes = nodes.filter((node) => targets.includes(node));
      reject(
        kind,
        hosts === undefined
          ? `${killedUnit} is not among the checked units`
          : findMisfit(namedNodes, hosts, `does not run ${killedUnit}`),
      );
    }
  }
}

function validate(schedule: unknown): void {
  const settings = v.strictObject({
    snapshotCount: integerIn(1, 900),
    longLogSnapshotCount: integerIn(1, 1_000_000),
    retainedEntries: integerIn(1, 10_000),
    progressIntervalMs: integerIn(100, dayMs),
    retainedRevisions: integerIn(1, 1_000_000),
    valueBytesMax: integerIn(1, 400_000),
    batchSizeMax: integerIn(1, 100),
    bulkKeysMax: integerIn(0, 10_000),
  });
  const schema = v.strictObject({
    version: oneOf([1]),
    settings: v.optional(jsonObject(settings)),
    rounds: v.array(v.unknown()),
  });
  const { rounds } = validateJson(jsonObject(schema), schedule);
  for (const [i, round] of rounds.entries()) validateRound(round, `round ${i + 1}`);
}

function validateRound(round: unknown, subject: string): void {
  const label = v.optional(textMatching(/^[\w-]+$/, 'a name without spaces'));
  const schema = v.strictObject({
    restMs: timeIn(0, dayMs),
    holdMs: timeIn(0, dayMs),
    faults: v.array(v.unknown()),
    name: label,
    group: v.optional(nameList('a list of node names')),
    step: label,
    nodes: v.optional(nameList()),
  });
  const { step, faults, holdMs } = validateJson(jsonObject(schema), round, { subject });
  if (step !== undefined && faults.length > 0)
    throw new Error(`${subject} has a "step", so its "faults" must be empty`);
  let fromMs = 0;
  for (const [i, fault] of faults.entries())
    fromMs = validateFault(fault, `fault ${i + 1} of ${subject}`, fromMs, holdMs);
}

/** Returns the fault's `atMs`. */
function validateFault(fault: unknown, subject: string, fromMs: number, toMs: number): number {
  // The schema of the other fields depends on these two.
  const head = { kind: oneOf(scheduledKinds), atMs: timeIn(fromMs, toMs) };
  const { kind, atMs } = validateJson(fields(head), fault, { subject });
  const hasDescriptor = isNodeKind(kind) || isLinkKind(kind);
  const parameters = hasDescriptor ? listParameters(kind) : [];
  const flag = v.optional(v.boolean());
  const unit = textMatching(/\.service$/, 'the full name of a unit, such as "db.service"');
  const schema = v.strictObject<v.ObjectEntries>({
    ...head,
    nodes: nameList(),
    healAtMs: v.optional(timeIn(atMs, toMs)),
    when: v.optional(oneOf(preconditions)),
    until: v.optional(oneOf(effects)),
    ...(!hitsNodes(kind) && { peers: v.optional(nameList()), oneWay: flag, incoming: flag }),
    ...((kind === 'kill-unit' || kind === 'pause') && { unit: v.optional(unit) }),
    // `parseValues` validates these.
    ...Object.fromEntries(parameters.map(([name]) => [name, v.unknown()])),
  });
  validateJson(jsonObject(schema), fault, { subject });
  if (hasDescriptor) parseValues(kind, fault, (problem) => new Error(`${subject}: ${problem}`));
  return atMs;
}

function timeIn(min: number, max: number) {
  return numberIn(min, max, 'a number of milliseconds');
}

function nameList(expected = 'a list of node names or roles') {
  return v.pipe(v.array(v.string(), expected), v.nonEmpty(expected));
}
