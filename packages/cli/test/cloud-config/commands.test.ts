// Tests the output and exit codes of `corral cloud-config check`, `plan`, `render` and `diff`,
// without a cluster.
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { runInProcess, createTempHome } from '../run-cli.js';
import type { RunResult } from '../run-cli.js';

const validConfig = `#cloud-config
hostname: n1
write_files:
  - {path: /etc/motd, content: hello, permissions: "0640"}
coreos:
  etcd2:
    listen-client-urls: http://$private_ipv4:2379
  units:
    - {name: etcd2.service, command: start}
    - {name: docker.service, command: start}
    - name: web.service
      command: start
      content: |
        [Service]
        ExecStart=/bin/true
        CPUQuota=5%
`;

/** Writes `files` to a temporary directory, and returns a function that runs `corral cloud-config` there. */
function createFixture(files: Readonly<Record<string, string>>) {
  const home = createTempHome(onTestFinished);
  for (const [name, text] of Object.entries(files)) writeFileSync(join(home, name), text);
  const run = (...args: readonly string[]): Promise<RunResult> =>
    runInProcess(['cloud-config', ...args], { home });
  return { home, run };
}

describe('a cloud-config for a single node', () => {
  const member = (name: string): string => `#cloud-config
hostname: ${name}
coreos: {etcd2: {name: ${name}, initial-cluster: "a=http://a:2380,b=http://b:2380,c=http://c:2380"}}
`;

  it('is planned together with the files of the other nodes', async () => {
    const { home, run } = createFixture({ a: member('a'), b: member('b'), c: member('c') });
    const others = [`--cloud-config=n1=${join(home, 'a')}`, `--cloud-config=n3=${join(home, 'c')}`];
    const alone = await run('plan', 'n2=b');
    const together = await run('plan', 'b', '--role', 'n2', ...others, '-o', 'json');

    expect(alone.stdout).toMatch(/As the central node n2\n {2}b:3 initial-cluster lists hosts/);
    expect(JSON.parse(together.stdout)).toMatchObject({
      cluster: { role: 'central', node: 'n2', warnings: [] },
    });
  });

  it('is not confused with a file whose name contains an equals sign', async () => {
    const { run } = createFixture({ 'n2=b': validConfig });

    expect((await run('plan', 'n2=b')).stdout).toContain('does with n2=b');
  });
});

describe('corral cloud-config check', () => {
  const configWithWarning = '#cloud-config\ncoreos: {units: [{name: web, command: start}]}\n';

  it('shows each finding with its source line, followed by a summary', async () => {
    const { run } = createFixture({
      'a.yaml': '#cloud-config\nhostname: n1\n',
      'b.yaml': '#cloud-config\nhostnam: n1\n',
      'c.yaml': configWithWarning,
    });

    expect(await run('check', 'a.yaml')).toEqual({
      code: 0,
      stdout: 'a.yaml is valid\n',
      stderr: '',
    });
    const { code, stdout } = await run('check', 'a.yaml', 'b.yaml', 'c.yaml');
    expect(code).toBe(8);
    expect(stdout).toMatch(
      /^b\.yaml:2:1 {2}error: .*"hostnam"\n {2}1 \| #cloud-config\n {2}2 \| hostnam: n1\n/,
    );
    expect(stdout).toMatch(/\n1 of 3 files is not valid: b\.yaml \(1 error, 1 warning\)\n$/);
  });

  it('groups identical findings in text, but lists each one in JSON', async () => {
    const { run } = createFixture({ 'a.yaml': `#cloud-config\n${'hostnam: a\n'.repeat(30)}` });
    const { stdout } = await run('check', 'a.yaml');
    const json = await run('check', 'a.yaml', '-o', 'json');

    expect(stdout.match(/unrecognized key/g)).toHaveLength(1);
    expect(stdout).toMatch(/\n {2}29 more like this on lines 3, 4, .*, 31\n/);
    expect(stdout).toMatch(/\na\.yaml is not valid \(30 errors, 29 warnings\)\n$/);
    expect(json.stdout.match(/unrecognized key/g)).toHaveLength(30);
  });

  it('treats warnings as errors with --strict', async () => {
    const { run } = createFixture({ 'c.yaml': configWithWarning });

    expect((await run('check', 'c.yaml')).code).toBe(0);
    expect(await run('check', 'c.yaml', '--strict')).toMatchObject({
      code: 8,
      stdout: expect.stringContaining('c.yaml is not valid (1 warning)') as string,
    });
  });

  it('warns about a byte order mark, and validates against the release given by --rules', async () => {
    const legacyConfig = '\ufeff#cloud-config\ncoreos: {update: {reboot-strategy: best-effort}}\n';
    const { run } = createFixture({ 'a.yaml': legacyConfig });
    const defaultRules = await run('check', 'a.yaml');

    expect([defaultRules.code, defaultRules.stdout]).toEqual([
      0,
      expect.stringContaining('a.yaml:1:1  warning'),
    ]);
    expect((await run('check', 'a.yaml', '--rules', '1.14')).code).toBe(8);
    expect((await run('check', 'a.yaml', '--rules', '2')).stderr).toContain(
      'must be 1.9.3 or 1.14',
    );
  });

  it('prints JSON and SARIF', async () => {
    const { run } = createFixture({ 'b.yaml': '#cloud-config\nhostnam: n1\n' });
    const json = await run('check', 'b.yaml', '-o', 'json');
    const sarif = await run('check', 'b.yaml', '-o', 'sarif');

    expect(json.code).toBe(8);
    expect(JSON.parse(json.stdout)).toMatchObject({
      schema: 1,
      valid: false,
      files: [{ file: 'b.yaml', valid: false, findings: [{ line: 2, column: 1 }] }],
    });
    expect(JSON.parse(sarif.stdout)).toMatchObject({ version: '2.1.0' });
    expect((await run('check', 'b.yaml', '-o', 'wide')).stderr).toContain(
      'table, json, yaml, sarif',
    );
  });

  it('continues with the other files if one is missing', async () => {
    const { run } = createFixture({
      'a.yaml': '#cloud-config\nhostname: a\n',
      'c.yaml': '#cloud-config\nhostnam: c\n',
    });
    const { code, stdout } = await run('check', 'a.yaml', 'b.yaml', 'c.yaml');
    const emptyName = await run('check', '');

    expect(code).toBe(8);
    expect(stdout).toContain('b.yaml  error: cannot read b.yaml: ENOENT');
    expect(stdout).toContain('c.yaml:2:');
    expect([emptyName.code, emptyName.stderr]).toEqual([
      2,
      expect.stringContaining('the file name is empty'),
    ]);
  });

  it('reports invalid UTF-8 on stdin, a directory and a missing file', async () => {
    const { home, run } = createFixture({});
    mkdirSync(join(home, 'files'));
    const stdin = Buffer.from('#cloud-config\nhostname: \u00e9\n', 'latin1');
    const piped = await runInProcess(['cloud-config', 'check', '-'], { home, stdin });
    const directory = await run('check', 'files/');
    const missing = await run('check', 'gone.yaml');

    expect(piped).toMatchObject({ code: 8, stderr: '' });
    expect(piped.stdout).toMatch(
      /^stdin:2:11 {2}error: the byte 0xE9 is not valid UTF-8.*\n\nstdin is not valid/,
    );
    expect([directory.code, directory.stderr]).toEqual([
      8,
      expect.stringMatching(
        /files\/ is a directory[^]*fix {5}corral cloud-config check files\/\*\.yaml\n/,
      ),
    ]);
    expect([missing.code, missing.stderr]).toEqual([
      8,
      expect.stringContaining('cannot read gone.yaml'),
    ]);
  });
});

describe('corral cloud-config plan', () => {
  it("lists a node's steps and what a process node skips", async () => {
    const { run } = createFixture({ 'a.yaml': validConfig });
    const { code, stdout, stderr } = await run('plan', 'a.yaml');

    expect([code, stderr]).toEqual([0, '']);
    expect(stdout).toContain(
      'What a process node does with a.yaml, assuming the address 192.0.2.1',
    );
    expect(stdout).toContain('\n   2  sets the host name to n1\n');
    expect(stdout).toContain('\n   4  writes /etc/motd (0640, root, 5 B)\n');
    expect(stdout).toContain('\n        listen-client-urls  http://192.0.2.1:2379\n');
    expect(stdout).toMatch(/\n {2}10 {2}starts docker\.service\n {8}is skipped: process nodes/);
    expect(stdout).toMatch(/starts web\.service\n {8}warning: a\.yaml:16: CPUQuota=/);
    expect(stdout).not.toContain('hello');
  });

  it('adapts the plan to --runtime, --role and --address', async () => {
    const { run } = createFixture({ 'a.yaml': validConfig });
    const container = await run('plan', 'a.yaml', '--runtime', 'docker', '--address', '10.0.0.1');
    const central = await run('plan', 'a.yaml', '--role', 'central');
    const json = await run('plan', 'a.yaml', '--role', 'worker', '--show-content', '-o', 'json');

    expect(container.stdout).toMatch(/^What a container node does with a\.yaml\n/);
    expect(container.stdout).toContain('http://10.0.0.1:2379');
    expect(container.stdout).not.toContain('skipped');
    expect(central.stdout).toMatch(/\nAs a central node\n {2}a\.yaml:6 neither discovery/);
    expect(JSON.parse(json.stdout)).toMatchObject({
      schema: 1,
      steps: expect.arrayContaining([
        expect.objectContaining({ kind: 'file', subject: '/etc/motd', line: 4, content: 'hello' }),
      ]) as unknown,
      units: expect.arrayContaining([
        expect.objectContaining({ name: 'docker.service', state: 'skipped' }),
      ]) as unknown,
      cluster: { role: 'worker' },
    });
  });

  it.each([
    [['--role', 'leader'], '--role leader: must be central or worker'],
    [['--runtime', 'vm'], '--runtime vm: must be process or docker'],
    [['--address', '10.0.0'], '--address 10.0.0: must be an IPv4 address'],
  ])('rejects %j', async (args, message) => {
    const { code, stderr } = await createFixture({ 'a.yaml': validConfig }).run(
      'plan',
      'a.yaml',
      ...args,
    );

    expect([code, stderr]).toEqual([2, expect.stringContaining(message)]);
  });

  it('reports errors in the file, but fails only if it cannot be parsed', async () => {
    const { run } = createFixture({
      'b.yaml': '#cloud-config\nhostnam: n1\n',
      'c.yaml': '#cloud-config\n- a: b: c\n',
    });
    const partial = await run('plan', 'b.yaml');
    const unparsable = await run('plan', 'c.yaml');

    expect([partial.code, partial.stderr]).toEqual([
      0,
      expect.stringMatching(/^b\.yaml:2:1 {2}error: /),
    ]);
    expect([unparsable.code, unparsable.stderr]).toEqual([8, expect.stringContaining('c.yaml:2:')]);
  });

  it('escapes all control characters that come from a file', async () => {
    const maliciousConfig =
      '#cloud-config\nhostname: "\\e]0;x\\a"\nwrite_files: [{path: /a, content: "\\e[2J\\r\\x9b"}]\n';
    const { run } = createFixture({ 'e.yaml': maliciousConfig, 'a.yaml': validConfig });
    const results = await Promise.all([
      run('plan', 'e.yaml', '--show-content'),
      run('plan', 'e.yaml', '--show-content', '-o', 'json'),
      run('diff', 'e.yaml', 'a.yaml'),
      run('check', 'e.yaml'),
    ]);

    for (const { stdout, stderr } of results) expect(stdout + stderr).not.toMatch(/(?!\n)\p{Cc}/u);
  });
});

describe('corral cloud-config render', () => {
  it('prints the cloud-config with addresses filled in, or writes its files to the directory given by --to', async () => {
    const { home, run } = createFixture({ 'a.yaml': validConfig });
    const text = await run('render', 'a.yaml');
    const files = await run('render', 'a.yaml', '--to', 'root', '--address', '10.0.0.1', '-q');

    expect(text).toEqual({
      code: 0,
      stdout: validConfig.replace('$private_ipv4', '192.0.2.1'),
      stderr: 'using 192.0.2.1 as the node address; set it with --address\n',
    });
    expect(files).toEqual({ code: 0, stdout: '', stderr: '' });
    expect(readFileSync(join(home, 'root/etc/motd'), 'utf8')).toBe('hello');
    expect(existsSync(join(home, 'root/etc/systemd/system/web.service'))).toBe(true);
  });
});

describe('corral cloud-config diff', () => {
  it('prints how the resulting nodes would differ, and exits with 1 if they do', async () => {
    const changedConfig = validConfig
      .replace('content: hello', 'content: goodbye')
      .replace('hostname: n1', 'hostname: n2');
    const { run } = createFixture({
      'a.yaml': validConfig,
      'same.yaml': validConfig.replace('coreos:', '# comment\ncoreos:'),
      'b.yaml': changedConfig,
    });

    expect(await run('diff', 'a.yaml', 'same.yaml')).toEqual({ code: 0, stdout: '', stderr: '' });
    const { code, stdout } = await run('diff', 'a.yaml', 'b.yaml');
    expect(code).toBe(1);
    expect(stdout).toBe(`--- a.yaml
+++ b.yaml
~ host name: n1 → n2
~ file /etc/motd
    @@ -1 +1 @@
    -hello (no newline at end of file)
    +goodbye (no newline at end of file)
`);
    const json = await run('diff', 'a.yaml', 'b.yaml', '-o', 'json');
    expect(json.code).toBe(1);
    expect(JSON.parse(json.stdout)).toMatchObject({ schema: 1, same: false });
  });
});

describe('a cloud-config larger than 1 MiB', () => {
  const oversizedConfig = '#cloud-config\n#'.padEnd(1024 * 1024 + 1, 'x');

  it('is reported as a finding by `cloud-config check`, whether read from a file or stdin', async () => {
    const { home } = createFixture({ 'a.yaml': oversizedConfig });

    const { code, stdout } = await runInProcess(
      ['cloud-config', 'check', '-o', 'json', 'a.yaml', '-'],
      {
        home,
        stdin: Buffer.from(oversizedConfig),
      },
    );

    const findings = [{ rule: 'limit', message: 'larger than the limit of 1 MiB' }];
    expect(JSON.parse(stdout)).toMatchObject({ files: [{ findings }, { findings }] });
    expect(code).toBe(8);
  });

  it.each(['plan', 'render'])('is rejected by `cloud-config %s`', async (command) => {
    const { code, stderr } = await createFixture({ 'a.yaml': oversizedConfig }).run(
      command,
      'a.yaml',
    );

    expect(stderr).toContain('cannot read a.yaml: larger than the limit of 1 MiB');
    expect(code).toBe(8);
  });
});
