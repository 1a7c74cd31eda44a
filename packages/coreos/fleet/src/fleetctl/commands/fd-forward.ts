// The `fd-forward` command, which fleetctl 1.0 runs at the remote end of its tunnels.
import { once } from 'node:events';
import { connect } from 'node:net';
import type { Io } from '../cli/context.js';

export async function forward(args: readonly string[], io: Io): Promise<number> {
  const [path] = args;
  if (path === undefined || args.length > 1) {
    io.stderr('One unix socket must be provided\n');
    return 1;
  }
  const socket = connect({ path, allowHalfOpen: true });
  await once(socket, 'connect');
  io.input.pipe(socket);
  socket.pipe(io.output, { end: false });
  await once(socket, 'end');
  io.input.unpipe(socket);
  socket.destroy();
  return 0;
}
