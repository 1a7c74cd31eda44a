// Runs a command beside a fake of the user's own etcd on 127.0.0.1:2379.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:net';

await once(createServer().listen(2379, '127.0.0.1'), 'listening');
const [program, ...args] = process.argv.slice(2);
const [code] = await once(spawn(program, args, { stdio: 'inherit' }), 'exit');
process.exit(code);
