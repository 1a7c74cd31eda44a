// The arguments of a test binary: its filters, and what a run of one test keeps.
import { TestListingError } from '../runner.js';

export type Flags = {
  readonly run: string;
  readonly skip: string;
  readonly kept: readonly string[];
};

const otherModes = ['bench', 'fuzz', 'list'];
/** Repeats, and files that parallel runs would share. */
const dropped = [
  'count',
  'coverprofile',
  'gocoverdir',
  'testlogfile',
  'blockprofile',
  'cpuprofile',
  'memprofile',
  'mutexprofile',
  'trace',
];
const withValue = new Set(['run', 'skip', 'cpu', ...otherModes, ...dropped]);

export function parseFlags(args: readonly string[]): Flags {
  const values = new Map<string, string>();
  const kept: string[] = [];
  const rest = [...args];
  for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
    const [, name = '', value] = /^--?test\.(\w+)(?:=(.*))?$/s.exec(word) ?? [];
    if (word === '--') kept.push(word, ...rest.splice(0));
    else if (withValue.has(name)) values.set(name, value ?? rest.shift() ?? '');
    else if (name !== 'v') kept.push(word);
  }
  const mode = otherModes.find((name) => values.get(name));
  if (mode !== undefined)
    throw new TestListingError(`with -${mode}, the command is not a plain test run`);
  const skip = values.get('skip') ?? '';
  // Each value of -cpu is another run of every test.
  const [cpu = ''] = (values.get('cpu') ?? '').split(',');
  return {
    run: values.get('run') ?? '',
    skip,
    kept: [...(skip ? [`-test.skip=${skip}`] : []), ...(cpu ? [`-test.cpu=${cpu}`] : []), ...kept],
  };
}
