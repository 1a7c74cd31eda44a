// Checks that the imitation has the restrictions of macOS. Without them, the other tests in this
// directory would pass for code that only works on Linux.
import { withNodeImage } from '@corral/cluster/testing';
import { nodeImageReference } from '@corral/images';
import { shellQuote } from '@corral/kit';
import { describe, expect, it } from 'vitest';
import { docker } from '../../../support/docker.js';
import { imitationSkipReason, runOnMacOs } from '../../../support/macos/index.js';
import { findRuntimeSkipReason } from '../../../support/runtimes.js';

/** Evaluates an expression in Node, and returns its value or the code of its error. */
async function evaluate(expression: string): Promise<string> {
  const program = `
    const listen = (...args) => events.once(net.createServer().listen(...args), 'listening').then(() => 'listening');
    (async () => ${expression})().catch((error) => error.code).then(console.log).then(process.exit)`;
  const { stdout, stderr } = await runOnMacOs(`node -e ${shellQuote(program)}`);
  return `${stdout}${stderr}`.trim();
}

describe.skipIf(imitationSkipReason !== undefined)('the imitation of macOS', () => {
  it.for([
    ['reports darwin', '`${process.platform} ${os.platform()}`', 'darwin darwin'],
    [
      'reports darwin to a child with an empty environment',
      "String(child_process.execFileSync(process.execPath, ['-p', 'process.platform'], { env: {} }))",
      'darwin',
    ],
    ['runs without root', 'process.getuid()', '501'],
    ['has no /proc', "fs.readFileSync('/proc/self/stat')", 'ENOENT'],
    ['has no cgroups', "(await import('node:fs/promises')).readdir('/sys/fs/cgroup')", 'ENOENT'],
    // In a new PID namespace, the number after Node's PID belongs to its first thread.
    ['gives no PID to a thread', 'process.kill(process.pid + 1, 0)', 'ESRCH'],
    ['has no abstract sockets', "listen('\\0name')", 'EINVAL'],
    ['accepts a socket path of 103 bytes', "listen(os.homedir().padEnd(103, 'x'))", 'listening'],
    ['rejects a socket path of 104 bytes', "listen(os.homedir().padEnd(104, 'x'))", 'EINVAL'],
    ['has 127.0.0.1', "listen(0, '127.0.0.1')", 'listening'],
    ['has no other IPv4 loopback address', "listen(0, '127.0.0.2')", 'EADDRNOTAVAIL'],
    ['has no other interface', 'Object.keys(os.networkInterfaces()).join()', 'lo'],
  ] as const)('%s', async ([, expression, expected]) => {
    expect(await evaluate(expression)).toBe(expected);
  });

  it.for([
    ['ip -V', 127],
    ['unshare -V', 127],
    ['/usr/bin/prlimit -V', 126],
    ['touch ~/file && sed -i s/a/b/ ~/file', 64],
  ] as const)('cannot run `%s`', async ([script, code]) => {
    expect(await runOnMacOs(script)).toMatchObject({ code });
  });

  it(
    withNodeImage('reaches a container only through its published port'),
    async ({ skip, onTestFinished }) => {
      const reason = await findRuntimeSkipReason('docker');
      skip(reason !== undefined, reason);
      const server = "http.createServer((_, response) => response.end('hello')).listen(80)";
      const options = ['-p', '127.0.0.1::80', '--entrypoint', 'node', nodeImageReference()];
      const id = docker('create', ...options, '-e', server);
      onTestFinished(() => void docker('rm', '-fv', id));

      const { stdout, stderr } = await runOnMacOs(`
      docker start ${id} >/dev/null
      curl -s --noproxy '*' --retry 30 --retry-delay 1 --retry-all-errors "$(docker port ${id} 80)"
      address=$(docker inspect -f '{{.NetworkSettings.Networks.bridge.IPAddress}}' ${id})
      curl -s --noproxy '*' "$address" || echo ", then exit code $?"`);

      expect(stdout, stderr).toBe('hello, then exit code 7\n');
    },
  );
});
