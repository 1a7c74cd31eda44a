// The code that starts a user's program on a node. It is deployed as the source text of these functions, so
// they must use no import, and nothing else from this module.

export type LaunchOptions = {
  /** The program's name in messages. */
  readonly name: string;
  /** The directory into which `files` are unpacked. */
  readonly dir: string;
  /** The content of each file in Base64, or the target of a symlink. */
  readonly files: readonly { path: string; data: string; isLink: boolean }[];
  readonly command: readonly string[];
  /** The program that the `#!` line names. */
  readonly interpreter: string | undefined;
  /** Whether the program is only ready once it responds, because it listens before it has a quorum. */
  readonly mustRespond: boolean;
};

/** Unpacks the program and replaces this process with it, so that the program is the unit's main process. */
export function launch(options: LaunchOptions, notifierCode: string): void {
  const fs = process.getBuiltinModule('node:fs');
  const { dirname, join } = process.getBuiltinModule('node:path');
  const { spawnSync } = process.getBuiltinModule('node:child_process');
  const { name, dir, files, command, interpreter, mustRespond } = options;
  const shell = (script: string, ...args: string[]): boolean =>
    spawnSync('/bin/sh', ['-c', script, ...args], { stdio: 'inherit' }).status === 0;
  // Mark the start in the log, so that the errors of an earlier version are not taken for this one's.
  fs.writeSync(2, `starting ${name}\n`);
  if (interpreter !== undefined && !shell('command -v "$0" >/dev/null', interpreter)) {
    const remedy = "use Node or a static binary, or process nodes, which see the host's /usr";
    fs.writeSync(2, `Error: ${name} needs ${interpreter}, which the node lacks: ${remedy}\n`);
    process.exit(127);
  }
  fs.rmSync(dir, { recursive: true, force: true });
  for (const { path, data, isLink } of files) {
    const file = join(dir, path);
    fs.mkdirSync(dirname(file), { recursive: true });
    if (isLink) fs.symlinkSync(data, file);
    else fs.writeFileSync(file, data, { encoding: 'base64', mode: 0o755 });
  }
  const notifier = `(${notifierCode})(${process.pid}, ${mustRespond})`;
  if (process.env['NOTIFY_SOCKET'] !== undefined) shell('node -e "$0" &', notifier);
  process.execve?.('/usr/bin/env', ['env', ...command], process.env);
}

/** Tells systemd when the program serves clients, so that the program needs no readiness protocol. */
export function notifyWhenReady(pid: number, mustRespond: boolean): void {
  const { connect } = process.getBuiltinModule('node:net');
  const { spawnSync } = process.getBuiltinModule('node:child_process');
  const { setTimeout } = process.getBuiltinModule('node:timers');
  const [url = ''] = (process.env['ETCD_LISTEN_CLIENT_URLS'] ?? '').split(',');
  const { hostname: host, port } = new URL(url);
  const attempt = (): void => {
    const socket = connect({ host, port: Number(port) }, () => {
      if (mustRespond) socket.write('GET /version HTTP/1.0\r\n\r\n');
      else socket.destroy();
    });
    socket.resume().on('error', () => undefined);
    socket.on('close', (hasFailed) => {
      if (!hasFailed) spawnSync('systemd-notify', ['--ready']);
      else if (process.uptime() < 30) setTimeout(attempt, 20);
      else {
        process.stderr.write(`Error: the program did not listen on ${url} within 30 s\n`);
        process.kill(pid);
      }
    });
  };
  attempt();
}
