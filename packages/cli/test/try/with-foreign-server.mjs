// Runs a command beside a fake of the user's own etcd on port 2379, and prints how many requests the fake got from it.
// FOREIGN_HOST is the fake's address. OTHER_CLIENT adds a client with `short` connections or one `long` connection.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer, get } from 'node:http';
import { connect } from 'node:net';

const { FOREIGN_HOST: host, OTHER_CLIENT: otherClient } = process.env;
let requestCount = 0;
const server = createServer({ requestTimeout: 0, headersTimeout: 0 }, (request, response) => {
  if (request.url !== '/other') requestCount += 1;
  response.end('{}');
});
await once(server.listen(2379, host), 'listening');
if (otherClient === 'long') connect(2379, host);
if (otherClient === 'short') {
  setInterval(
    () => get({ host, port: 2379, path: '/other', agent: false }, (response) => response.resume()),
    50,
  );
}
const [program, ...args] = process.argv.slice(2);
const [code] = await once(spawn(program, args, { stdio: 'inherit' }), 'exit');
process.stdout.write(`\nforeign requests: ${requestCount}\n`, () => process.exit(code));
