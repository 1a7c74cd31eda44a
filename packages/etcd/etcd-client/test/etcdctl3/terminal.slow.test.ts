// Tests input typed at a terminal: passwords, values, transactions and watches.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { runCorralV2, runCorralV3, longTimeouts } from '../support/etcdctl.js';
import { corralEtcd2, startServer } from '../support/servers.js';
import type { RunningServer } from '../support/servers.js';
import { runInTerminal, isTerminalAvailable } from '../support/terminal.js';
import type { TerminalResult } from '../support/terminal.js';

const [ctrlC, ctrlD, ctrlU, backspace] = ['\x03', '\x04', '\x15', '\x7f'];

describe.runIf(isTerminalAvailable())('etcdctl in a terminal', () => {
  let server: RunningServer;
  const runAnonymously = (...args: string[]): ReturnType<typeof runCorralV3> =>
    runCorralV3(args, { endpoints: server.clientUrl, environment: longTimeouts });
  const etcdctl = (...args: string[]): ReturnType<typeof runCorralV3> =>
    runAnonymously('--user=root:r', ...args);
  beforeAll(async () => {
    server = await startServer(corralEtcd2);
    await runAnonymously('user', 'add', 'root:r');
    await runAnonymously('auth', 'enable');
  });
  afterAll(() => server.stop());

  const runWithDialog = (
    line: string,
    dialog: readonly (readonly [string, string])[],
    api = '3',
  ): Promise<TerminalResult> => {
    const variables = { ...longTimeouts, ETCDCTL_API: api, ETCDCTL_ENDPOINTS: server.clientUrl };
    return runInTerminal(line.split(' '), dialog, variables);
  };
  const asRoot = '--user=root:r';
  const firstPrompt = 'Password of u: ';
  const confirmPrompt = 'again for confirmation: ';
  const prompts = `${firstPrompt}\nType password of u ${confirmPrompt}\n`;

  it.each<[string, string, [string, string][], string, string]>([
    [
      'a password',
      '',
      [
        [firstPrompt, 'secret\r'],
        [confirmPrompt, 'secret\r'],
      ],
      prompts,
      'secret',
    ],
    ['a password that is typed ahead', '', [[firstPrompt, 'secret\rsecret\r']], prompts, 'secret'],
    [
      'a password with line editing',
      '',
      [
        [firstPrompt, `x${ctrlU}secrex${backspace}t\r`],
        [confirmPrompt, 'secret\r'],
      ],
      prompts,
      'secret',
    ],
    [
      'a password with spaces and non-ASCII letters',
      '',
      [
        [firstPrompt, ' a ü \r'],
        [confirmPrompt, 'a ü\r'],
      ],
      prompts,
      'a ü',
    ],
    [
      'a password with --interactive=false',
      '--interactive=false',
      [['', 'secret\r']],
      'secret\n',
      'secret',
    ],
  ])('accepts %s in user add', async (_, flag, dialog, expectedOutput, password) => {
    const line = `${asRoot} user add u ${flag}`.trim();
    const added = await runWithDialog(line, dialog);
    const asUser = await runAnonymously('--user=u', `--password=${password}`, 'get', 'a');
    await etcdctl('user', 'delete', 'u');

    expect(added).toEqual({ output: `${expectedOutput}User u created\n`, code: 0 });
    expect(asUser.stderr).toContain('permission denied');
  });

  it.each<[string, string, number, string]>([
    ['an empty line', '\r', 128, 'Error: empty password\n'],
    ['end of input', ctrlD, 128, 'Error: empty password\n'],
    ['Ctrl-C', `abc${ctrlC}`, 130, ''],
  ])('creates no user after %s', async (_, keys, code, expectedError) => {
    const added = await runWithDialog(`${asRoot} user add none`, [['Password of none: ', keys]]);

    expect(added).toEqual({ output: `Password of none: \n${expectedError}`, code });
    expect((await etcdctl('user', 'list')).stdout).toBe('root\n');
  });

  it('prompts for the passwords of user passwd and --user', async () => {
    await etcdctl('user', 'add', 'p:1');
    const changed = await runWithDialog('--user=root user passwd p --interactive=false', [
      ['Password: ', 'r\r2\r'],
    ]);
    const asUser = await runWithDialog('--user=p get a', [['Password: ', '2\r']]);
    await etcdctl('user', 'delete', 'p');

    expect(changed).toEqual({ output: 'Password: \nPassword updated\n', code: 0 });
    expect(asUser.output).toContain('permission denied');
  });

  it('reads the value of put until Ctrl-D', async () => {
    const put = await runWithDialog(`${asRoot} put v`, [['', `one\rtwo\r${ctrlD}`]]);

    expect(put.output).toContain('OK\n');
    expect((await etcdctl('get', 'v')).stdout).toBe('v\none\ntwo\n\n');
  });

  it('starts txn -i after a password prompt', async () => {
    const result = await runWithDialog('--user=root txn -i', [
      ['Password: ', 'r\r'],
      ['compares:', '\r'],
      ['success requests', 'put t 1\r\r'],
      ['failure requests', '\r'],
    ]);

    expect(result.code).toBe(0);
    expect(result.output).toContain('SUCCESS\n\nOK\n');
  });

  it.each<[string, [string, string][], string]>([
    ['txn -i', [['compares:', ctrlC]], 'compares:\n^C'],
    [
      'watch -i',
      [
        ['', 'watch v --rev 1\r'],
        ['\ntwo\n', ctrlC],
      ],
      '\n^C',
    ],
  ])('exits %s on Ctrl-C', async (line, dialog, expectedOutput) => {
    const result = await runWithDialog(`${asRoot} ${line}`, dialog);

    expect(result).toEqual({
      output: expect.stringContaining(expectedOutput) as string,
      code: 130,
    });
  });

  it('prompts for a password in the v2 user add', async () => {
    const added = await runWithDialog(
      '--total-timeout=60s --timeout=60s --username=root:r user add w',
      [['New password: ', ' a b \r']],
      '2',
    );
    const options = { endpoints: server.clientUrl };

    expect(added).toEqual({ output: 'New password: \nUser w created\n', code: 0 });
    expect(
      (await runCorralV2(['--total-timeout=60s', '--username=root:r', 'user', 'list'], options))
        .stdout,
    ).toContain('w\n');
  });
});
