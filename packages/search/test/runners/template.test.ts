import { readdirSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { TestListingError } from '../../src/runners/runner.js';
import { templateRunner } from '../../src/runners/template.js';
import { runAlone, workbenchIn } from './workbench.js';

describe('a list command and a template', () => {
  it('takes one name per line of stdout, however long the list is', async () => {
    const bench = workbenchIn({ names: '\uFEFFa::one\r\n\r\na::two\r\na::one\n  \nb c\n' });
    const runner = templateRunner('echo warning >&2; cat names; seq 3000');
    const tests = await runner.list(['true'], bench);
    expect(tests).toHaveLength(3003);
    expect(tests.slice(0, 3).map(({ id, group }) => [id, group])).toEqual([
      ['a::one', 'a'],
      ['a::two', 'a'],
      ['b c', 'b c'],
    ]);
  });

  it('judges by the exit code', async () => {
    const bench = workbenchIn({});
    const tests = await templateRunner('echo a; echo b').list(['test', '{test}', '=', 'a'], bench);
    const runs = await Promise.all(tests.map((test) => runAlone(test, bench)));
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
  ])('passes a name as plain text through %j', async (command) => {
    const bench = workbenchIn({ names: name });
    const [test] = await templateRunner('cat names').list(command, bench);
    expect((await runAlone(test!, bench)).exit.lines).toEqual([`<${name}>`]);
    expect(readdirSync(bench.cwd)).toEqual(['names']);
  });

  it.each([
    ['echo broken >&2; exit 3', 'true', /exited with 3\nbroken/],
    ['echo', 'true', /printed no tests/],
    ['printf "a\\0b"', 'true', /NUL bytes/],
    ['echo a', 'eval run {test}', /write "\$CORRAL_TEST"/],
    ['echo a', 'bash -c "run {test}"', /write "\$CORRAL_TEST"/],
    ['echo a', 'echo "$(run {test})"', /write "\$CORRAL_TEST"/],
  ])('refuses the list `%s` with the script `%s`', async (list, script, reason) => {
    const listing = templateRunner(list).list(['sh', '-c', script], workbenchIn({}));
    await expect(listing).rejects.toThrow(TestListingError);
    await expect(listing).rejects.toThrow(reason);
  });
});
