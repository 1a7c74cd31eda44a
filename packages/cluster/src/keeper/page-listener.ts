// Where the page of the cluster is reached. The keeper only listens there: the page's server is a process of its own,
// since nothing may hold up the links between nodes. It starts when somebody comes, gets each connection
// handed over, and may leave when it has been idle; src/main.ts of the dashboard is the other side.
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { createServer } from 'node:net';
import type { AddressInfo, Server, Socket } from 'node:net';
import { systemErrorCode } from '@corral/kit';
import type { Logger } from '@corral/kit';
import {
  newPageToken,
  pageTokenVariable,
  readPageAddress,
  writePageAddress,
} from '../model/home/page-address.js';
import type { Environment } from '../model/runtime/provider.js';

export type PageListenerOptions = {
  /** The cluster's. */
  readonly folder: string;
  /** Starts the page's server. */
  readonly command: readonly [string, ...string[]];
  readonly environment: Environment;
  readonly logger: Logger;
};

/** The server's word that it has had no connection for a while, and how many have come to it. */
export type PageIdle = { readonly idleAfter: number };

type Guest = { readonly process: ChildProcess; readonly onTheWay: Set<Socket>; sent: number };

/**
 * Gives what closes it. The port stays, unless somebody has taken it. The token is new each time: while nobody was here,
 * pages and scripts may have told the last one to whoever listened on the port.
 */
export async function listenForPage(options: PageListenerOptions): Promise<() => void> {
  const { folder, command, environment, logger } = options;
  const known = readPageAddress(folder);
  const token = newPageToken();
  let guest: Guest | undefined;

  const start = (): Guest => {
    const [program, ...words] = command;
    const child = spawn(program, words, {
      stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
      env: { ...environment, [pageTokenVariable]: token },
    });
    const started: Guest = { process: child, onTheWay: new Set(), sent: 0 };
    const over = (): void => {
      if (guest === started) guest = undefined;
      for (const socket of started.onTheWay) socket.destroy();
    };
    child.on('error', (error) => {
      logger.error('cannot serve the dashboard', { error: error.message });
      over();
    });
    child.on('exit', over);
    // It tells how many connections it has got: one that is on its way keeps it here.
    child.on('message', (message: PageIdle) => {
      if (message.idleAfter !== started.sent) return;
      over();
      child.disconnect();
    });
    return started;
  };
  const onConnection = (socket: Socket): void => {
    if (guest?.process.connected !== true) guest = start();
    const { process, onTheWay } = guest;
    guest.sent += 1;
    onTheWay.add(socket);
    // Where the machine has no file left, nothing was started, and an error follows.
    if (!process.connected) return;
    // Kept open until it is sent: of a server that ends first, Node forgets what it was to get.
    process.send('connection', socket, { keepOpen: true }, () => {
      onTheWay.delete(socket);
      socket.destroy();
    });
  };

  const server = await listen(known?.port ?? 0, onConnection);
  const { port } = server.address() as AddressInfo;
  writePageAddress(folder, { port, token });
  return () => {
    server.close();
    if (guest?.process.connected === true) guest.process.disconnect();
  };
}

async function listen(port: number, onConnection: (socket: Socket) => void): Promise<Server> {
  const server = createServer({ pauseOnConnect: true }, onConnection);
  return new Promise((resolve, reject) => {
    server.on('error', (error) => {
      if (systemErrorCode(error) === 'EADDRINUSE' && port !== 0) {
        resolve(listen(0, onConnection));
      } else reject(error);
    });
    server.listen(port, '127.0.0.1', () => resolve(server));
  });
}
