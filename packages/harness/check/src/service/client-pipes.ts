// Creates real pipes for a client's standard streams. Node's own "pipes" are sockets, which Linux cannot open as
// /dev/stdin, /dev/stdout or /dev/stderr.
import { execFileSync } from 'node:child_process';
import { closeSync, constants, mkdtempSync, openSync, rmSync, rmdirSync } from 'node:fs';
import { Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { tryOrUndefined } from '@corral/kit';

/** Disposal closes `childFds`, and must follow the spawn. The streams stay open. */
type ClientPipes = Disposable &
  Readonly<Record<'stdin' | 'stdout' | 'stderr', Socket>> & {
    readonly childFds: readonly number[];
  };

/** Returns undefined if the platform needs no real pipes, or if the host cannot create them. */
export function createClientPipes(): ClientPipes | undefined {
  return process.platform === 'linux' ? tryOrUndefined(createFifos) : undefined;
}

function createFifos(): ClientPipes {
  const names = ['stdin', 'stdout', 'stderr'];
  const dir = mkdtempSync(join(tmpdir(), 'corral-pipes-'));
  // The read end comes first, because opening the write end blocks until there is a reader.
  const open = (name: string) => ({
    readFd: openSync(join(dir, name), constants.O_RDONLY | constants.O_NONBLOCK),
    writeFd: openSync(join(dir, name), constants.O_WRONLY),
  });
  try {
    execFileSync('mkfifo', names, { cwd: dir, stdio: 'ignore' });
    const [stdin, stdout, stderr] = [open('stdin'), open('stdout'), open('stderr')];
    const childFds = [stdin.readFd, stdout.writeFd, stderr.writeFd];
    return {
      stdin: new Socket({ fd: stdin.writeFd, readable: false }),
      stdout: new Socket({ fd: stdout.readFd, writable: false }),
      stderr: new Socket({ fd: stderr.readFd, writable: false }),
      childFds,
      [Symbol.dispose]: () => childFds.forEach((fd) => closeSync(fd)),
    };
  } finally {
    for (const name of names) rmSync(join(dir, name), { force: true });
    rmdirSync(dir);
  }
}
