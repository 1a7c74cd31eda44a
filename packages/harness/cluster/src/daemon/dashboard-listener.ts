// Listens on the dashboard's port, and hands each connection to the dashboard server (src/main.ts
// in the dashboard package). That server is a separate process, so that it cannot stall the
// daemon's relaying of traffic between nodes. It is started on the first connection and may exit
// when idle.
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { createServer } from 'node:net';
import type { AddressInfo, Server, Socket } from 'node:net';
import { systemErrorCode } from '@corral/kit';
import type { Logger } from '@corral/kit';
import {
  newDashboardToken,
  dashboardTokenVariable,
  readDashboardAddress,
  writeDashboardAddress,
} from '../model/state/dashboard-address.js';
import type { Environment } from '../model/runtime/provider.js';

type DashboardListenerOptions = {
  /** The cluster's state directory. */
  readonly dir: string;
  readonly command: readonly [string, ...string[]];
  readonly environment: Environment;
  readonly logger: Logger;
};

/**
 * Sent by the dashboard server after it has had no connection for a while. `idleAfter` is the
 * number of connections that it has received in total.
 */
export type DashboardIdleMessage = { readonly idleAfter: number };

type DashboardServer = {
  readonly process: ChildProcess;
  readonly inTransit: Set<Socket>;
  sentCount: number;
};

/**
 * Listens on the dashboard's port, and returns a function that closes the listener. Reuses the previous port
 * if it is free, but generates a new token: clients may have sent the old token to another process that held
 * the port in the meantime.
 */
export async function listenForDashboard(options: DashboardListenerOptions): Promise<() => void> {
  const { dir, command, environment, logger } = options;
  const previousAddress = readDashboardAddress(dir);
  const token = newDashboardToken();
  let current: DashboardServer | undefined;

  const startServer = (): DashboardServer => {
    const [program, ...args] = command;
    const child = spawn(program, args, {
      stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
      env: { ...environment, [dashboardTokenVariable]: token },
    });
    const dashboardServer: DashboardServer = { process: child, inTransit: new Set(), sentCount: 0 };
    const release = (): void => {
      if (current === dashboardServer) current = undefined;
      for (const socket of dashboardServer.inTransit) socket.destroy();
    };
    child.on('error', (error) => {
      logger.error('cannot serve the dashboard', { error: error.message });
      release();
    });
    child.on('exit', release);
    // Let the idle server exit, unless a connection that was sent to it has not arrived yet.
    child.on('message', (message: DashboardIdleMessage) => {
      if (message.idleAfter !== dashboardServer.sentCount) return;
      release();
      child.disconnect();
    });
    return dashboardServer;
  };
  const onConnection = (socket: Socket): void => {
    if (current?.process.connected !== true) current = startServer();
    const { process, inTransit } = current;
    current.sentCount += 1;
    inTransit.add(socket);
    // Do not send the socket if the spawn failed, as it does when the host is out of file descriptors. An
    // `error` event follows.
    if (!process.connected) return;
    // Keep the socket open until it has been sent. If the server exits first, Node loses track of
    // the sockets that were queued for it.
    process.send('connection', socket, { keepOpen: true }, () => {
      inTransit.delete(socket);
      socket.destroy();
    });
  };

  const server = await listen(previousAddress?.port ?? 0, onConnection);
  const { port } = server.address() as AddressInfo;
  writeDashboardAddress(dir, { port, token });
  return () => {
    server.close();
    if (current?.process.connected === true) current.process.disconnect();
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
