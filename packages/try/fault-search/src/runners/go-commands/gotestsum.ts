// The runner for `gotestsum`, which only formats the output of `go test`. This runner runs that `go test` itself, so
// that none of gotestsum's reports is written.
import { isGoTest } from '../go/build.js';
import { findToolArgs } from '../go/tool-args.js';
import type { Runner, RunnerContext } from '../runner.js';
import { goRunner } from './go-test.js';

const packagePath = /^gotest\.tools\/gotestsum(@.+)?$/;
const switchPattern =
  /^--(debug|no-color|raw-command|watch.*|ignore-non-json-output-lines|format-hi.*|junitfile-hide-.*|rerun-fails(-(run-root|only-root|abort)-.*)?)$/;

export const gotestsumRunner: Runner = {
  name: 'gotestsum',
  recognizes: (command, { env }) => isGoTest(toGoCommand(command, env)),
  list: (command, context) => goRunner.list(toGoCommand(command, context.env), context),
};

/** Returns the command that gotestsum would start. It is empty if the command is not a test run of gotestsum. */
export function toGoCommand(
  command: readonly string[],
  env: RunnerContext['env'],
): readonly string[] {
  const args = findToolArgs(command, 'gotestsum', packagePath);
  if (args === undefined || /^(tool|help|-h|--help|--version)$/.test(args[0] ?? '')) return [];
  const flags: (readonly [name: string, value: string | undefined])[] = [];
  while (args[0]?.startsWith('-') === true) {
    const [name = '', attached] = (args.shift() ?? '').split(/=(.*)/s);
    if (name === '--') break;
    const takesValue =
      !switchPattern.test(name) && !/^-f./.test(name) && !args.at(0)?.startsWith('-');
    flags.push([name, attached ?? (takesValue ? args.shift() : undefined)]);
  }
  if (flags.some(([name, value]) => name === '--raw-command' && value !== 'false')) return args;
  const listed = flags.flatMap(
    ([name, value]) => (name === '--packages' && value?.match(/\S+/g)) || [],
  );
  const fallback = env['TEST_DIRECTORY'] || (args.length === 0 ? './...' : undefined);
  const packages = listed.length > 0 || fallback === undefined ? listed : [fallback];
  const end = args.findIndex((arg) => /^--?args$/.test(arg));
  return ['go', 'test', ...args.toSpliced(end === -1 ? args.length : end, 0, ...packages)];
}
