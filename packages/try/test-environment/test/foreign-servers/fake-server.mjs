// Stands in for one of the user's own servers, until its stdin closes. It prints a line when it listens.
// The arguments are its host and port, and optionally `short` or `long` for the connections of another client.
import { createServer, get } from 'node:http';
import { connect } from 'node:net';

const [host, port, otherClient] = process.argv.slice(2);
const options = { requestTimeout: 0, headersTimeout: 0 };
createServer(options, (_, response) => response.end('{}')).listen(Number(port), host, () => {
  const ready = () => process.stdout.write('ready\n');
  if (otherClient === 'long') connect(Number(port), host, ready);
  else ready();
  if (otherClient === 'short')
    setInterval(() => get({ host, port, agent: false }, (response) => response.resume()), 50);
});
process.stdin.resume().once('end', () => process.exit());
