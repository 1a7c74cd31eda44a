// Reads and validates a schedule that a check has saved, or that the user has written.
import { ClusterError, decodeText, errorMessage, readLimitedSync } from '@corral/kit';
import { isNameList } from '../workload/service-options.js';
import { explainUnavailable, serviceFaultKinds } from './schedule.js';
import type { Schedule, ServiceFaultKind, ServiceLayout } from './schedule.js';

/** For each field of an object: a test of its value, and a description of the valid values. */
type FieldRules = Readonly<Record<string, readonly [(value: unknown) => boolean, string]>>;

const fileBytesMax = 16 * 1024 ** 2;
const dayMs = 86_400_000;

const list = [Array.isArray, 'a list'] as const;
const names = [isNameList, 'a list of node names'] as const;
const timeWithin = (min: number, max: number): FieldRules[string] => [
  (value) => typeof value === 'number' && value >= min && value <= max,
  `a number of milliseconds from ${min} to ${max}`,
];
const oneOf = (...choices: readonly unknown[]): FieldRules[string] => [
  (value) => choices.includes(value),
  choices.flatMap((choice) => (choice === undefined ? [] : JSON.stringify(choice))).join(' or '),
];

const rulesByKind = new Map<ServiceFaultKind | undefined, FieldRules>([
  ['partition', { peers: names, oneWay: oneOf(true, false, undefined) }],
  [
    'corrupt',
    {
      files: [(value) => value === undefined || typeof value === 'string', 'a pattern'],
      mode: oneOf('flip', 'truncate'),
      seed: [Number.isSafeInteger, 'an integer'],
    },
  ],
]);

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

/** Throws `ClusterError` E_CONFIG if the schedule was made for another cluster. */
export function requireMatchingLayout({ rounds }: Schedule, layout: ServiceLayout): void {
  const { unit, targets, diskTargets, others } = layout;
  for (const fault of rounds.flatMap(({ faults }) => faults)) {
    const { kind, nodes } = fault;
    const findMisfit = (candidates: readonly string[], valid: readonly string[], text: string) =>
      candidates.flatMap((node) => (valid.includes(node) ? [] : `${node} ${text}`))[0];
    const problem =
      kind === 'partition'
        ? (findMisfit([...nodes, ...fault.peers], [...targets, ...others], 'does not exist') ??
          explainUnavailable(kind, layout))
        : (findMisfit(nodes, targets, `does not run ${unit}`) ??
          findMisfit(
            kind === 'power-loss' || kind === 'corrupt' ? nodes : [],
            diskTargets,
            'has no disk',
          ));
    if (problem === undefined) continue;
    throw new ClusterError('E_CONFIG', `cannot replay the schedule's ${kind}: ${problem}`, {
      remedies: ['use the cluster file with which the schedule was made'],
    });
  }
}

function validate(schedule: Schedule): void {
  validateFields(schedule, 'the top level', { version: oneOf(1), rounds: list });
  for (const [i, round] of schedule.rounds.entries()) {
    const duration = timeWithin(0, dayMs);
    validateFields(round, `round ${i + 1}`, { restMs: duration, holdMs: duration, faults: list });
    for (const [j, fault] of round.faults.entries()) {
      validateFields(fault, `fault ${j + 1} of round ${i + 1}`, {
        kind: oneOf(...serviceFaultKinds),
        nodes: names,
        atMs: timeWithin(round.faults[j - 1]?.atMs ?? 0, round.holdMs),
        ...rulesByKind.get(round.faults[j]?.kind),
      });
    }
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
