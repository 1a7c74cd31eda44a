// Parses the command line of `npm run matrix`.
import { parseArgs } from 'node:util';
import type { RuntimeKind } from '@corral/cluster';
import { apiNames } from '@corral/cluster';
import { parseArgsErrorMessage } from '@corral/kit';
import { parseChoice, parsePositive } from '../../support/parse-options.js';
import { selectScenarios, allScenarios } from './scenarios/all.js';
import type { Scenario } from './scenarios/scenario.js';
import type { Target } from './runner/runner.js';

export type MatrixOptions = {
  readonly scenarios: readonly Scenario[];
  readonly runtime: RuntimeKind;
  readonly target: Target;
  readonly repeat: number;
  readonly seed: number;
  readonly minutes: number | undefined;
  readonly json: boolean;
  readonly markdownDir: string | undefined;
};

export const usage = `npm run matrix -- [ROW...] [options]

Runs the scenarios of the fault matrix, and prints the expected and the observed behavior of each.
ROW is a number (E5), one variant (E5b) or a range (E7-E12); the default is all rows except these long ones:
${allScenarios
  .filter((scenario) => scenario.isOptIn === true)
  .map((scenario) => `  ${scenario.id.padEnd(8)} ${scenario.fault}`)
  .join('\n')}

  --runtime process|docker   node runtime (process)
  --api v2|v3                API that the clients use (v2); v3 adds lease-based locks to every row
  --store corral|etcd        store under test (corral); etcd is the installed binary, which has v3
  --repeat N                 run each row N times (1)
  --seed N                   random seed; each repetition increments it
  --minutes M                duration of the long-running rows
  -o json                    print one JSON object instead of a table
  --write DIRECTORY          write the table there, as Markdown

Exit codes: 0 every row that could run passed, 2 usage error, 9 a guarantee was violated, 130 interrupted.
`;

/** Throws a user-facing error if the arguments are invalid. */
export function parseOptions(args: readonly string[], defaultSeed: number): MatrixOptions | 'help' {
  const { values, positionals } = parseArgs({
    args: [...args],
    allowPositionals: true,
    options: {
      runtime: { type: 'string', default: 'process' },
      api: { type: 'string' },
      store: { type: 'string', default: 'corral' },
      repeat: { type: 'string', default: '1' },
      seed: { type: 'string', default: String(defaultSeed) },
      minutes: { type: 'string' },
      output: { type: 'string', short: 'o', default: 'table' },
      write: { type: 'string' },
      help: { type: 'boolean', short: 'h', default: false },
    },
  });
  if (values.help) return 'help';
  const runtime = parseChoice('--runtime', values.runtime, ['process', 'docker']);
  const output = parseChoice('-o', values.output, ['table', 'json']);
  const selected = selectScenarios(positionals);
  if (selected === undefined) {
    const allIds = allScenarios.map((scenario) => scenario.id).join(' ');
    throw new Error(`no such row: ${positionals.join(' ')}. There are: ${allIds}`);
  }
  return {
    scenarios: selected,
    runtime,
    target: parseTarget(values.store, values.api),
    repeat: parsePositive('--repeat', values.repeat),
    seed: parsePositive('--seed', values.seed),
    minutes: values.minutes === undefined ? undefined : parsePositive('--minutes', values.minutes),
    json: output === 'json',
    markdownDir: values.write,
  };
}

function parseTarget(storeName: string, apiName: string | undefined): Target {
  const store = parseChoice('--store', storeName, ['corral', 'etcd']);
  const api = parseChoice('--api', apiName ?? (store === 'etcd' ? 'v3' : 'v2'), apiNames);
  if (store === 'etcd' && api === 'v2') throw new Error('--store etcd supports only the v3 API');
  return { api, store };
}

export function formatUsageError(error: unknown): string {
  return `${parseArgsErrorMessage(error)}\nSee npm run matrix -- --help\n`;
}
