// Tests invalid UTF-8 on every input path: arguments, standard input and transaction lines. A shell
// produces the bytes, because Node cannot pass them to a child. The same tests run against the real
// etcdctl if it is installed.
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { runCorralV3, longTimeouts } from '../support/etcdctl.js';
import { areInstalled, corralEtcd2, realEtcdctl, startServer } from '../support/servers.js';
import type { RunningServer } from '../support/servers.js';

const corralEtcdctl = join(import.meta.dirname, '../../bin/etcdctl.js');
const programs = [corralEtcdctl, ...(areInstalled(realEtcdctl) ? [realEtcdctl] : [])];

describe.each(programs)('%s', (program) => {
  let server: RunningServer;
  const dir = mkdtempSync(join(tmpdir(), 'corral-bytes-'));
  beforeAll(async () => (server = await startServer(corralEtcd2)));
  afterAll(async () => {
    await server.stop();
    rmSync(dir, { recursive: true, force: true });
  });

  /**
   * Runs a shell command line and returns its output as a byte string. In the line, `b 377` prints
   * the byte 0xff.
   */
  function runShell(line: string): string {
    const prelude = `b() { printf "\\\\$1"; }; etcdctl() { '${program}' "$@"; }\n`;
    const { stdout, stderr } = spawnSync('sh', ['-c', prelude + line], {
      cwd: dir,
      env: {
        PATH: `${join(process.execPath, '..')}:/usr/bin:/bin`,
        ETCDCTL_API: '3',
        ...longTimeouts,
        ETCDCTL_ENDPOINTS: server.clientUrl,
      },
    });
    return stdout.toString('latin1') + stderr.toString('latin1');
  }

  it.each<[string, string, string]>([
    [
      'a value on standard input',
      'printf "\\377a" | etcdctl put in; etcdctl get in',
      'in\n\xffa\n',
    ],
    [
      'a value as an argument',
      'etcdctl put v "x$(b 377)ü$(b 303)"; etcdctl get v',
      'v\nx\xff\xc3\xbc\xc3\n',
    ],
    [
      'keys, and the end of a prefix',
      `etcdctl put "k$(b 376)1" 1; etcdctl put "k$(b 377)" 2; etcdctl get --prefix "k$(b 376)"`,
      'OK\nk\xfe1\n1\n',
    ],
    ['a range', `etcdctl get "k$(b 376)" "k$(b 377)" --keys-only`, 'k\xfe1\n\n'],
    ['-w json output', `etcdctl get "k$(b 377)" -w json`, '"kvs":[{"key":"a/8=","'],
    ['-w fields output', `etcdctl get "k$(b 377)" -w fields`, '"Key" : "k\\xff"\n'],
    ['--hex output', `etcdctl get "k$(b 377)" --hex`, '\\x6b\\xff\n\\x32\n'],
    ['the key of del', `etcdctl del "k$(b 377)"`, '1\n'],
    [
      'a transaction with escapes',
      `printf 'val("k\\\\xfe1") = "1"\\n\\nput "t\\\\xfd" "\\\\xff"\\n\\n\\n' | etcdctl txn; etcdctl get --prefix t`,
      'SUCCESS\n\nOK\nt\xfd\n\xff\n',
    ],
    [
      'a transaction with literal bytes',
      `printf "\\nput T\\375 '\\377'\\n\\n\\n" | etcdctl txn; etcdctl get --prefix T`,
      'SUCCESS\n\nOK\nT\xfd\n\xff\n',
    ],
    [
      'a permission',
      `etcdctl role add r; etcdctl role grant-permission r read --prefix "g$(b 377)"; etcdctl role get r`,
      '\t[g\xff, h) (prefix g\xff)\n',
    ],
    [
      'a lock name and its program arguments',
      `etcdctl lock "L$(b 377)" -- sh -c 'printf "%s\\n" "$ETCD_LOCK_KEY" "$1"' x "$(b 376) '%\\\\
"`,
      "\xfe '%\\\n\n",
    ],
    [
      'ETCDCTL_WATCH_KEY',
      `etcdctl put "w$(b 377)" 1 >/dev/null
      ETCDCTL_WATCH_KEY="w$(b 377)" etcdctl watch --rev 1 -- sh -c 'echo "$ETCD_WATCH_KEY"; kill $PPID'`,
      'PUT\nw\xff\n1\n"w\\xff"\n',
    ],
    [
      'v2 commands, until the server replaces them with U+FFFD',
      `export ETCDCTL_API=2; etcdctl() { '${program}' --total-timeout=60s --timeout=60s "$@"; }; etcdctl set "/a$(b 376)" "$(b 377)1"; printf "\\3772" | etcdctl set /in; etcdctl get "/a$(b 376)"`,
      '\xef\xbf\xbd1\n\xef\xbf\xbd2\n\xef\xbf\xbd1\n',
    ],
    ['a literal U+FFFD', 'etcdctl put f "\ufffd"; etcdctl get f', 'f\n\xef\xbf\xbd\n'],
    [
      'a command line with empty arguments',
      `etcdctl put e "" --; etcdctl put -- "e$(b 377)" ""; etcdctl get --prefix e`,
      'e\n\ne\xff\n\n',
    ],
  ])('preserves raw bytes in %s', (_, line, expected) => {
    expect(runShell(line)).toContain(expected);
  });

  it('preserves raw bytes in an argument of 100,000 bytes', () => {
    runShell('etcdctl put long "$(head -c 100000 /dev/zero | tr "\\\\0" "\\\\377")"');
    runShell('etcdctl get long --print-value-only >long');

    expect(
      readFileSync(join(dir, 'long')).equals(Buffer.from(`${'\xff'.repeat(100_000)}\n`, 'latin1')),
    ).toBe(true);
  });
});

it('rejects a user name or password that is not valid UTF-8 instead of altering it', async () => {
  const server = await startServer(corralEtcd2);
  try {
    for (const userSpec of ['u\udcff:p', 'u:p\udcff']) {
      const { code, stderr } = await runCorralV3(['user', 'add', userSpec], {
        endpoints: server.clientUrl,
        environment: longTimeouts,
      });

      expect([code, stderr]).toEqual([1, 'Error: names and passwords must be valid UTF-8\n']);
    }
  } finally {
    await server.stop();
  }
});
