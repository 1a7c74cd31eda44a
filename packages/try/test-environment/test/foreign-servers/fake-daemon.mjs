// Stands in for a build daemon on the port in its argument, until its stdin closes. It runs the shell
// command in each request's body, with the CORRAL_RUN_IDS of the X-Run-Ids header.
import { spawn } from 'node:child_process';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';

createServer((request, response) => {
  const env = { ...process.env, CORRAL_RUN_IDS: request.headers['x-run-ids'] };
  void text(request).then((command) =>
    spawn('sh', ['-c', command], { env, stdio: 'ignore' }).once('exit', () => response.end()),
  );
}).listen(Number(process.argv[2]), '127.0.0.1', () => process.stdout.write('ready\n'));
process.stdin.resume().once('end', () => process.exit());
