// Tests the program's flags, exit codes and output streams. It runs in-process, and one test near
// the end checks that the built binary behaves the same.
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { runProgram } from '../support/program.js';
import type { Result } from '../support/program.js';
import { writeFileIn, temporaryDir, dumpTree } from '../support/temporary-dir.js';

const bin = join(import.meta.dirname, '../../bin/coreos-cloudinit.js');
const articleDir = join(import.meta.dirname, '../../../../examples/article');

async function runWithUserData(
  text: string | Buffer,
  buildArgs: (file: string, root: string) => string[],
): Promise<Result & { tree: string }> {
  using dir = temporaryDir();
  const file = writeFileIn(dir.path, 'user-data', text);
  const root = join(dir.path, 'root');
  const result = await runProgram(buildArgs(file, root), { COREOS_PRIVATE_IPV4: '10.9.8.7' });
  const tree = dumpTree(dir.path).replace(/^== \/user-data.*\n[^]*?(?=^== |$(?![^]))/m, '');
  return { ...result, tree };
}

const validateArgs = (file: string): string[] => ['-validate', '-from-file', file];
const applyArgs = (file: string, root: string): string[] => ['-from-file', file, '-root', root];

describe('command line', () => {
  it.each([
    [['-version'], 0, 'coreos-cloudinit 1.9.3\n', ''],
    [['--version=true', '--convert-netconf=bad'], 0, 'coreos-cloudinit 1.9.3\n', ''],
    [[], 2, 'Provide at least one of --from-file, ', ''],
    [['word', '-from-file=x'], 2, 'Provide at least one of --from-file, ', ''],
    [['-oem=bad'], 2, 'Invalid option to -oem: "bad". Supported options: ["', ''],
    [['-convert-netconf', 'bad'], 2, "Invalid option to -convert-netconf: 'bad'.", ''],
    [['-nonsense'], 2, '', 'flag provided but not defined: -nonsense\nUsage'],
    [['-from-file'], 2, '', 'flag needs an argument: -from-file\nUsage'],
    [['-validate=maybe'], 2, '', 'invalid boolean value "maybe" for -validate: parse error\n'],
    [['-from-file=x', '-fetch-attempts=0'], 2, '', 'invalid value "0" for -fetch-attempts: use'],
    [['-from-file=x', '-report=fancy'], 2, '', 'invalid value "fancy" for -report'],
    [['-from-file=x', '-rules=2'], 2, '', 'invalid value "2" for -rules: 1.9.3 or 1.14\n'],
    [['-h'], 0, '', 'Usage of coreos-cloudinit:'],
    [['-from-file=/nonexistent/x', '-validate'], 1, '', 'Failed fetching user-data: ENOENT'],
  ])('handles %j and exits with %d', async (args, code, stdout, stderr) => {
    const result = await runProgram(args);

    expect(result.code).toBe(code);
    expect(result.stdout.startsWith(stdout) && (stdout !== '' || result.stdout === '')).toBe(true);
    expect(result.stderr.startsWith(stderr) && (stderr !== '' || result.stderr === '')).toBe(true);
  });
});

describe('-validate', () => {
  it.each(['central', 'worker', 'core-01'])(
    'reports nothing for examples/article/%s.yaml',
    async (name) => {
      expect(await runProgram(['--validate', `--from-file=${articleDir}/${name}.yaml`])).toEqual({
        code: 0,
        stdout: '',
        stderr: '',
      });
    },
  );

  it('prints findings in the reference format, and exits with 1 even for a warning', async () => {
    const { code, stderr } = await runWithUserData(
      '#cloud-config\ncoreos:\n  write-files: []\n',
      (file) => ['-validate', '-ignore-failure', `-from-file=${file}`],
    );

    expect(code).toBe(1);
    expect(stderr.split('\n').sort()).toEqual([
      '',
      "line 3: info: write_files doesn't belong under coreos",
      'line 3: warning: unrecognized key "write_files"',
    ]);
  });

  it('prints the extra "line 0" warning for a syntax error only with -report=reference', async () => {
    const text = '#cloud-config\nhostname: a: b\n';

    const reference = await runWithUserData(text, (file) => [
      ...validateArgs(file),
      '-report=reference',
    ]);
    const pretty = await runWithUserData(text, (file) => [...validateArgs(file), '-report=pretty']);

    expect(reference.stderr).toBe(
      'line 0: warning: incorrect type for "" (want struct)\n' +
        'line 1: error: mapping values are not allowed in this context\n',
    );
    expect(pretty.stderr).toMatch(/^\S+\/user-data:2:11 {2}error: mapping values.*\n/);
    expect(pretty.stderr).not.toContain('want struct');
    expect([reference.code, pretty.code]).toEqual([1, 1]);
  });

  it('collapses more than 20 identical findings into one in the pretty report', async () => {
    const prettyReport = async (count: number): Promise<string> => {
      const users = `${'  - name: a\n    shel: b\n'.repeat(count)}    sudo: c\n`;
      const text = `#cloud-config\nshel: a\nusers:\n${users}`;
      const { stderr } = await runWithUserData(text, (file) => [
        ...validateArgs(file),
        '-report=pretty',
      ]);
      return stderr.replace(/^\/.*(?=user-data)/gm, '');
    };
    const [atLimit, aboveLimit] = [await prettyReport(20), await prettyReport(21)];

    expect(atLimit.match(/\^{4} did you mean shell\?/g)).toHaveLength(20);
    const lineNumbers = Array.from({ length: 20 }, (_, i) => 7 + 2 * i).join(', ');
    expect(aboveLimit).toBe(
      // The top-level key has a different hint, so it is not grouped with the others.
      'user-data:2:1  warning: unrecognized key "shel"\n' +
        '  1 | #cloud-config\n' +
        '  2 | shel: a\n' +
        '    | ^^^^\n' +
        'user-data:5:5  warning: unrecognized key "shel"\n' +
        '  4 |   - name: a\n' +
        '  5 |     shel: b\n' +
        '    |     ^^^^ did you mean shell?\n' +
        `  20 more like this on lines ${lineNumbers}\n` +
        'user-data:46:5  warning: unrecognized key "sudo"\n' +
        '  45 |     shel: b\n' +
        '  46 |     sudo: c\n' +
        "     |     ^^^^ this cloud-init key is for other systems; CoreOS doesn't support it\n",
    );
  });

  it('applies the rules of release 1.14 with -rules=1.14', async () => {
    const text = '#cloud-config\ncoreos:\n  etcd2:\n    name: a\n';

    const defaultRules = await runWithUserData(text, validateArgs);
    const finalRules = await runWithUserData(text, (file) => [
      ...validateArgs(file),
      '-rules=1.14',
    ]);

    expect([defaultRules.code, defaultRules.stderr]).toEqual([0, '']);
    expect([finalRules.code, finalRules.stderr]).toEqual([
      1,
      'line 3: warning: deprecated key "etcd2" (etcd2 is no longer shipped in Container Linux)\n',
    ]);
  });

  it('decompresses gzip before validating', async () => {
    const gzipped = gzipSync('#cloud-config\nhostnam: a\n');
    const { code, stderr } = await runWithUserData(gzipped, validateArgs);

    expect(stderr).toBe('line 2: warning: unrecognized key "hostnam"\n');
    expect(code).toBe(1);
  });

  it('fails on corrupt gzip data', async () => {
    const { code, stderr } = await runWithUserData(Buffer.from([0x1f, 0x8b, 0]), validateArgs);

    expect(stderr).toContain('Failed decompressing user-data from datasource: ');
    expect(code).toBe(1);
  });
});

describe('truncated gzip data', () => {
  const numbers = Array.from({ length: 3_000 }, (_, i) => i).join('\n');
  const truncate = (text: string): Buffer => gzipSync(text).subarray(0, 2_000);

  it('writes the other files, but no part of the truncated one', async () => {
    const truncatedFile = `{path: /cut, encoding: gz+b64, content: ${truncate(numbers).toString('base64')}}`;
    const text = `#cloud-config\nwrite_files:\n  - ${truncatedFile}\n  - {path: /whole, content: a}\n`;

    const { code, stderr, tree } = await runWithUserData(text, applyArgs);

    expect(stderr).toContain('Unable to decode /cut (Unable to decode gzip: "unexpected EOF")');
    expect(tree).toContain('/root/whole');
    expect(tree).not.toContain('/root/cut');
    expect(code).toBe(1);
  });

  it('applies no part of truncated user-data', async () => {
    const content = numbers.replaceAll('\n', ' ');
    const text = `#cloud-config\nwrite_files:\n  - path: /cut\n    content: ${content}\n`;

    const { code, stderr, tree } = await runWithUserData(truncate(text), applyArgs);

    expect(stderr).toContain('Unable to decode gzip: "unexpected EOF"');
    expect(tree).not.toContain('/root/cut');
    expect(code).toBe(1);
  });
});

describe('file encodings', () => {
  const text = '#cloud-config\nhostname: a1\nwrite_files:\n  - path: /m\n    content: "Grüße\\n"\n';

  it.each([
    ['a byte-order mark', Buffer.from(`\uFEFF${text}`)],
    ['UTF-16 encoding', Buffer.from(`\uFEFF${text}`, 'utf16le')],
    ['CR line endings', Buffer.from(text.replaceAll('\n', '\r'))],
    ['a leading document marker', Buffer.from(`---\n${text}`)],
    ['gzipped UTF-16 and CRLF line endings', gzipSync(toWindowsUtf16(text))],
  ])('applies a file with %s like a plain file', async (_, bytes) => {
    const clean = await runWithUserData(text, applyArgs);

    const result = await runWithUserData(bytes, applyArgs);

    expect(clean.tree).toContain('== /root/m 644\nGrüße');
    expect(result).toEqual(clean);
  });

  it('rejects a Latin-1 file, and reports where the first invalid byte is', async () => {
    const bytes = Buffer.from(text, 'latin1');

    const validated = await runWithUserData(bytes, validateArgs);
    const applied = await runWithUserData(bytes, applyArgs);

    const expectedError =
      /^\S+\/user-data: line 5, column 17: the byte 0xFC is not valid UTF-8\. Save the file/;
    expect([validated.stderr, applied.stderr]).toEqual([
      expect.stringMatching(expectedError),
      expect.stringMatching(expectedError),
    ]);
    expect([validated.code, applied.code, applied.tree]).toEqual([1, 1, '']);
  });
});

function toWindowsUtf16(text: string): Buffer {
  return Buffer.from(`\uFEFF${text.replaceAll('\n', '\r\n')}`, 'utf16le');
}

describe('applying user-data', () => {
  it('stores SSH keys under the name given by -ssh-key-name', async () => {
    const { tree } = await runWithUserData(
      '#cloud-config\nssh_authorized_keys: [k]\n',
      (file, root) => [...applyArgs(file, root), '-ssh-key-name=mine'],
    );

    expect(tree).toContain('/home/core/.ssh/authorized_keys.d/mine 600\nk\n');
  });

  it('substitutes addresses, and warns about variables without a value', async () => {
    const text = '#cloud-config\nhostname: a-$private_ipv4-$public_ipv4\n';
    const { stderr, tree } = await runWithUserData(text, applyArgs);

    expect(tree).toContain('/etc/hostname 644\na-10.9.8.7-\n');
    expect(stderr).toContain(
      'warning: $public_ipv4 has no value and is replaced with an empty string; set COREOS_PUBLIC_IPV4\n',
    );
  });

  it.each([
    [
      '#include http://x\n',
      [],
      1,
      'Failed to parse user-data: Unrecognized user-data format\nContinuing...\n',
    ],
    [
      '#cloud-config\na: @\n',
      ['-ignore-failure'],
      0,
      'Failed to parse user-data: yaml: found character',
    ],
    ['{"ignitionVersion":1}', [], 0, 'Detected an Ignition config. Exiting...'],
    ['', [], 0, ''],
  ])(
    'handles the user-data %j with the flags %j and exits with %d',
    async (text, args, code, stdout) => {
      const result = await runWithUserData(text, (file, root) => [
        ...args,
        ...applyArgs(file, root),
      ]);

      expect(result.code).toBe(code);
      expect(result.stdout.startsWith(stdout) && (stdout !== '' || result.stdout === '')).toBe(
        true,
      );
      expect(result.tree.includes('COREOS_PRIVATE_IPV4')).toBe(!text.startsWith('{'));
    },
  );

  it('refuses to change a machine that is not a CoreOS node', async () => {
    const { code, stderr } = await runWithUserData('#cloud-config\n', (file) => [
      '-from-file',
      file,
    ]);

    expect(stderr).toContain('specify a directory with -root=DIR');
    expect(code).toBe(1);
  });

  it('still applies the valid items when others fail, and exits with 1', async () => {
    const { code, stderr, tree } = await runWithUserData(
      '#cloud-config\nusers:\n  - {name: b, groups: [nope], ssh-authorized-keys: [k]}\n' +
        '  - {name: c}\nwrite_files:\n  - {path: /f, content: "x\\n"}\n  - {path: /f/a}\n' +
        '  - {path: /g, content: "y\\n"}\nmanage_etc_hosts: true\n',
      applyArgs,
    );

    expect(code).toBe(1);
    expect(stderr.split('\n').filter((line) => line.startsWith('Failed'))).toEqual([
      'Failed to apply cloud-config: Invalid option to manage_etc_hosts',
      "Failed to apply cloud-config: line 3: Failed creating user 'b': group 'nope' does not exist",
      'Failed to apply cloud-config: /f is not a directory',
    ]);
    expect(tree).toContain('== /root/g 644\ny\n');
    expect(tree).toContain('\nc:x:1000:');
    expect(tree).not.toContain('/home/b');
  });

  it('prints findings and still applies the config', async () => {
    const { code, stderr, tree } = await runWithUserData(
      '#cloud-config\nbogus: 1\nhostname: a\n',
      applyArgs,
    );

    expect(code).toBe(0);
    expect(stderr).toContain('line 2: warning: unrecognized key "bogus"\n');
    expect(tree).toContain('/etc/hostname 644\na\n');
  });
});

it('behaves the same when run as the built executable and in-process', async () => {
  using dir = temporaryDir();
  const text = '#cloud-config\nhostname: a-$private_ipv4\nbogus: 1\n';
  const file = writeFileIn(dir.path, 'user-data', text);
  // The report for this file is larger than a pipe buffer.
  const keys = Array.from({ length: 10_000 }, (_, i) => `bogus-${i}: 1\n`);
  const invalidFile = writeFileIn(dir.path, 'wrong', `#cloud-config\n${keys.join('')}`);
  const environment = { PATH: '/usr/bin:/bin', COREOS_PRIVATE_IPV4: '10.9.8.7' };
  const commandLines = (root: string): string[][] => [
    ['-version'],
    ['-nonsense'],
    ['-validate', '-from-file', invalidFile],
    ['-from-file', file, '-root', join(dir.path, root)],
  ];

  const built = commandLines('built').map((args): Result => {
    const options = { encoding: 'utf8', env: environment } as const;
    const { status, stdout, stderr } = spawnSync(process.execPath, [bin, ...args], options);
    return { code: status, stdout, stderr };
  });
  const inProcess: Result[] = [];
  for (const args of commandLines('here')) inProcess.push(await runProgram(args, environment));

  expect(built).toEqual(inProcess);
  expect(dumpTree(join(dir.path, 'built'))).toContain('/etc/hostname 644\na-10.9.8.7\n');
});

it.each(['reference', 'pretty'])('escapes control characters in the %s report', async (format) => {
  using dir = temporaryDir();
  const body = 'hostname: "a\\e[2J\\nb"\n"\\e]0;title\\a": 1\n';
  const file = writeFileIn(dir.path, 'user-data', `#cloud-config\n${body}`);

  const root = `-root=${join(dir.path, 'root')}`;
  const { stderr } = await runProgram([`-from-file=${file}`, root, `-report=${format}`]);

  expect(stderr).toContain('unrecognized key "\\u001b]0;title\\u0007"\n');
  expect(stderr).toContain('Set hostname to a\\u001b[2J\\u000ab\n');
  expect(stderr).not.toMatch(/(?!\n)\p{Cc}/u);
});
