import { readdirSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { TestListingError } from '../../src/runners/runner.js';
import { templateRunner } from '../../src/runners/template.js';
import { runAlone, createRunnerContext } from './runner-context.js';

describe('templateRunner, which gets the test names from a shell command', () => {
  it('reads one test name per line of stdout, even from a very long list', async () => {
    const context = createRunnerContext({
      names: '\uFEFFa::one\r\n\r\na::two\r\na::one\n  \nb c\n',
    });
    const runner = templateRunner('echo warning >&2; cat names; seq 3000');
    const tests = await runner.list(['true'], context);
    expect(tests).toHaveLength(3003);
    expect(tests.slice(0, 3).map(({ id, group }) => [id, group])).toEqual([
      ['a::one', 'a'],
      ['a::two', 'a'],
      ['b c', 'b c'],
    ]);
  });

  it('reports a test as passed or failed according to its exit code', async () => {
    const context = createRunnerContext({});
    const tests = await templateRunner('echo a; echo b').list(
      ['test', '{test}', '=', 'a'],
      context,
    );
    const runs = await Promise.all(tests.map((test) => runAlone(test, context)));
    expect(runs.map(({ result }) => result)).toEqual([{ status: 'passed' }, { status: 'failed' }]);
  });

  const name = `it's  "a" $& $(touch x) \`touch y\`; * {test} \\ größe`;

  it.each([
    [['printf', '%s\\n', '<{test}>']],
    [['sh', '-c', 'printf "%s\\n" \\<{test}\\>']],
    [['sh', '-ec', 'printf "%s\\n" "<{test}>"']],
    [['bash', '-o', 'pipefail', '-c', '--', "printf '%s\\n' '<{test}>'"]],
    [['env', '-i', '/bin/sh', '-c', 'printf "%s\\n" "<{test}>"']],
    [['sh', '-c', 'printf "%s\\n" "<$1>"', 'sh', '{test}']],
    [['sh', '-c', 'printf "%s\\n" "<$CORRAL_TEST>"']],
  ])('passes a test name with special characters unchanged to the command %j', async (command) => {
    const context = createRunnerContext({ names: name });
    const [test] = await templateRunner('cat names').list(command, context);
    expect((await runAlone(test!, context)).exit.lines).toEqual([`<${name}>`]);
    expect(readdirSync(context.cwd)).toEqual(['names']);
  });

  it.each([
    ['echo broken >&2; exit 3', 'true', /exited with 3\nbroken/],
    ['echo', 'true', /printed no tests/],
    ['printf "a\\0b"', 'true', /NUL bytes/],
    ['echo a', 'eval run {test}', /write "\$CORRAL_TEST"/],
    ['echo a', 'bash -c "run {test}"', /write "\$CORRAL_TEST"/],
    ['echo a', 'echo "$(run {test})"', /write "\$CORRAL_TEST"/],
  ])(
    'explains why it cannot use the list command `%s` with the test script `%s`',
    async (list, script, reason) => {
      const listing = templateRunner(list).list(['sh', '-c', script], createRunnerContext({}));
      await expect(listing).rejects.toThrow(TestListingError);
      await expect(listing).rejects.toThrow(reason);
    },
  );
});
