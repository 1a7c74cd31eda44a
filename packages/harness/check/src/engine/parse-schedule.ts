// Reads and validates a schedule that a check has saved, or that the user has written.
import { ClusterError, decodeText, errorMessage, readLimitedSync } from '@corral/kit';
import { isNameList } from '../workload/service-options.js';
import { isLinkKind, isNodeKind, listParameters } from '../faults.js';
import { parseValues } from '../parse-fault.js';
import { explainUnavailable, needsDisk, resolveRoles } from './layout.js';
import { effects, hitsNodes, preconditions, scheduledKinds } from './schedule.js';
import type { Schedule, ScheduledFault } from './schedule.js';
import type { Layout } from './layout.js';

/** For each field of an object: a test of its value, and a description of the valid values. */
type FieldRules = Readonly<Record<string, readonly [(value: unknown) => boolean, string]>>;

const fileBytesMax = 16 * 1024 ** 2;
const dayMs = 86_400_000;

const list = [Array.isArray, 'a list'] as const;
const names = [isNameList, 'a list of node names or roles'] as const;
const timeWithin = (min: number, max: number): FieldRules[string] => [
  (value) => typeof value === 'number' && value >= min && value <= max,
  `a number of milliseconds from ${min} to ${max}`,
];
const integerWithin = (min: number, max: number): FieldRules[string] => [
  (value) => Number.isInteger(value) && Number(value) >= min && Number(value) <= max,
  `an integer from ${min} to ${max}`,
];
const oneOf = (...choices: readonly unknown[]): FieldRules[string] => [
  (value) => choices.includes(value),
  choices.flatMap((choice) => (choice === undefined ? [] : JSON.stringify(choice))).join(' or '),
];

const optional = ([isValid, expectation]: FieldRules[string]): FieldRules[string] => [
  (value) => value === undefined || isValid(value),
  expectation,
];
const label = [
  (value: unknown) => typeof value === 'string' && /^[\w-]+$/.test(value),
  'a name without spaces',
] as const;
const unitName = [
  (value: unknown) => typeof value === 'string' && value.endsWith('.service'),
  'the full name of a unit, such as "db.service"',
] as const;
const flag = oneOf(true, false, undefined);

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

function validate(schedule: Schedule): void {
  validateFields(schedule, 'the top level', {
    version: oneOf(1),
    settings: [() => true, ''],
    rounds: list,
  });
  if (schedule.settings !== undefined)
    validateFields(schedule.settings, '"settings"', {
      snapshotCount: integerWithin(1, 900),
      longLogSnapshotCount: integerWithin(1, 1_000_000),
      retainedEntries: integerWithin(1, 10_000),
      progressIntervalMs: integerWithin(100, dayMs),
      retainedRevisions: integerWithin(1, 1_000_000),
      valueBytesMax: integerWithin(1, 400_000),
      batchSizeMax: integerWithin(1, 100),
      bulkKeysMax: integerWithin(0, 10_000),
    });
  for (const [i, round] of schedule.rounds.entries()) {
    const duration = timeWithin(0, dayMs);
    validateFields(round, `round ${i + 1}`, {
      restMs: duration,
      holdMs: duration,
      faults: list,
      name: optional(label),
      group: optional([isNameList, 'a list of node names']),
      step: optional(label),
      nodes: optional(names),
    });
    if (round.step !== undefined && round.faults.length > 0)
      throw new Error(`round ${i + 1} has a "step", so its "faults" must be empty`);
    for (const [j, fault] of round.faults.entries())
      validateFault(
        fault,
        `fault ${j + 1} of round ${i + 1}`,
        round.faults[j - 1]?.atMs ?? 0,
        round.holdMs,
      );
  }
}

function validateFault(
  fault: ScheduledFault | null,
  location: string,
  fromMs: number,
  toMs: number,
): void {
  const kind = fault?.kind ?? 'kill';
  const hasDescriptor = isNodeKind(kind) || isLinkKind(kind);
  const parameters = hasDescriptor ? listParameters(kind) : [];
  validateFields(fault, location, {
    kind: oneOf(...scheduledKinds),
    nodes: names,
    atMs: timeWithin(fromMs, toMs),
    healAtMs: optional(timeWithin(fault?.atMs ?? 0, toMs)),
    when: oneOf(...preconditions, undefined),
    until: oneOf(...effects, undefined),
    ...(!hitsNodes(kind) && { peers: optional(names), oneWay: flag, incoming: flag }),
    ...((kind === 'kill-unit' || kind === 'pause') && { unit: optional(unitName) }),
    // `parseValues` validates these.
    ...Object.fromEntries(parameters.map(([name]) => [name, [() => true, ''] as const])),
  });
  try {
    if (hasDescriptor) parseValues(kind, { ...fault });
  } catch (cause) {
    throw new Error(`${location}: ${errorMessage(cause)}`, { cause });
  }
}

function validateFields(value: unknown, location: string, rules: FieldRules): void {
  if (typeof value !== 'object' || value === null) throw new Error(`${location} must be an object`);
  const fields = new Map<string, unknown>(Object.entries(value));
  for (const [name, [isValid, expectation]] of Object.entries(rules)) {
    if (!isValid(fields.get(name)))
      throw new Error(`"${name}" in ${location} must be ${expectation}`);
    fields.delete(name);
  }
  const [unknownName] = fields.keys();
  if (unknownName !== undefined)
    throw new Error(`${location} has the unknown field "${unknownName}"`);
}
