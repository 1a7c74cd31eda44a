// Runs a command beside a fake of the user's own etcd on port 2379, and prints how many requests the fake got from it.
// FOREIGN_HOST is the fake's address. OTHER_CLIENT adds a client with `short` connections or one `long` connection.
// With STARTS_LATE, the fake only listens after SIGUSR2 to FOREIGN_PID. DAEMON_NAME starts fake-daemon.mjs under that name.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer, get } from 'node:http';
import { connect } from 'node:net';
import { join } from 'node:path';

const {
  FOREIGN_HOST: host,
  OTHER_CLIENT: otherClient,
  STARTS_LATE: startsLate,
  DAEMON_NAME: daemonName,
} = process.env;
let requestCount = 0;
const server = createServer({ requestTimeout: 0, headersTimeout: 0 }, (request, response) => {
  if (request.url !== '/other') requestCount += 1;
  response.end('{}');
});
if (startsLate === undefined) await once(server.listen(2379, host), 'listening');
else process.on('SIGUSR2', () => server.listening || server.listen(2379, host));
if (daemonName !== undefined) {
  const script = join(import.meta.dirname, 'fake-daemon.mjs');
  await once(spawn(process.execPath, [script], { argv0: daemonName }).stdout, 'data');
}
if (otherClient === 'long') connect(2379, host);
if (otherClient === 'short') {
  setInterval(
    () => get({ host, port: 2379, path: '/other', agent: false }, (response) => response.resume()),
    50,
  );
}
const [program, ...args] = process.argv.slice(2);
const env = { ...process.env, FOREIGN_PID: String(process.pid) };
const [code] = await once(spawn(program, args, { env, stdio: 'inherit' }), 'exit');
process.stdout.write(`\nforeign requests: ${requestCount}\n`, () => process.exit(code));
