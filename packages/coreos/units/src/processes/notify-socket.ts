// The datagram socket on which a unit's programs send notifications such as READY=1. Node has no
// Unix datagram sockets, so a Perl helper listens instead. Perl is in the base system of most
// distributions. (sd_notify(3))
import { spawn } from 'node:child_process';
import { existsSync, mkdirSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { requireSpawned } from '@corral/kit';

export type NotifySocket = { close(): void };

/** Only the system's Perl is used, never one from the user's PATH. */
const perl = ['/usr/bin/perl', '/bin/perl'].find((path) => existsSync(path));

/** The reason why notify sockets are unavailable on this machine, or undefined if they are available. */
export const notifyUnavailableReason =
  perl === undefined
    ? 'services cannot send notifications, because Node.js has no Unix datagram sockets and this machine has ' +
      'no /usr/bin/perl; install perl'
    : undefined;

/**
 * The Perl helper, which prints each received message as a line of hex digits. It binds a name
 * relative to its working directory to avoid the length limit on socket paths. It exits when its
 * stdin closes, so it never outlives the supervisor.
 */
const listenerScript = `use Socket;
my $name = shift;
unlink $name;
socket(my $socket, PF_UNIX, SOCK_DGRAM, 0) or die "$!\\n";
umask 0;
bind($socket, pack_sockaddr_un($name)) or die "$!\\n";
$| = 1;
print "\\n";
my ($watched, $ready) = ('', '');
vec($watched, fileno($_), 1) = 1 for (STDIN, $socket);
while (select($ready = $watched, undef, undef, undef) > 0) {
  last if vec($ready, fileno(STDIN), 1);
  next unless defined recv($socket, my $text, 65536, 0);
  print unpack('H*', $text), "\\n";
}
unlink $name;
`;

/** Resolves once the socket is ready to receive messages. */
export function openNotifySocket(
  path: string,
  onNotification: (text: string) => void,
): Promise<NotifySocket> {
  mkdirSync(dirname(path), { recursive: true });
  const child = requireSpawned(
    spawn(perl ?? 'perl', ['-e', listenerScript, basename(path)], {
      cwd: dirname(path),
      env: {},
      stdio: ['pipe', 'pipe', 'pipe'],
    }),
  );
  const close = (): void => void child.stdin.end();
  child.stdin.on('error', () => undefined);
  let stderr = '';
  child.stderr.on('data', (data: Buffer) => (stderr += data.toString()));
  return new Promise((resolve, reject) => {
    child.once('error', reject);
    child.once('close', () => reject(new Error(`no socket at ${path}: ${stderr.trim()}`)));
    let partialLine = '';
    child.stdout.on('data', (data: Buffer) => {
      const lines = (partialLine + data.toString()).split('\n');
      partialLine = lines.pop() ?? '';
      for (const line of lines) {
        if (line === '') resolve({ close });
        else onNotification(Buffer.from(line, 'hex').toString());
      }
    });
  });
}

/** Parses lines such as READY=1 and STATUS=text into a map by name. */
export function parseNotification(text: string): ReadonlyMap<string, string> {
  const lines = text.split('\n').filter((line) => line.includes('='));
  return new Map(
    lines.map((line) => [line.slice(0, line.indexOf('=')), line.slice(line.indexOf('=') + 1)]),
  );
}
