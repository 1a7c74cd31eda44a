// Forwards the connections to one port of localhost.
import { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { resetConnection } from '@corral/kit';
import type { Listener } from '@corral/kit';
import { bindPublishedPort } from '../../nodes/host/local-port.js';
import type { Admit } from '../../nodes/relay/connect-target.js';

export class PortForwarder {
  readonly #listener: Listener;
  readonly #sockets = new Set<Socket>();

  private constructor(listener: Listener) {
    this.#listener = listener;
  }

  /** Throws ClusterError E_PORT_TAKEN. */
  static async open(hostPort: number, connect: () => Duplex, admit: Admit): Promise<PortForwarder> {
    const forwarder = new PortForwarder(await bindPublishedPort(hostPort));
    forwarder.#listener.serve((accepted) => {
      accepted.on('error', () => undefined);
      if (admit(accepted)) forwarder.#forward(accepted, connect());
      else resetConnection(accepted);
    });
    return forwarder;
  }

  /** Also resets the open connections, because a killed container does not close its own. */
  close(): void {
    this.#listener.close();
    for (const socket of this.#sockets) resetConnection(socket);
  }

  #forward(accepted: Socket, target: Duplex): void {
    this.#sockets.add(accepted);
    accepted.on('close', () => {
      this.#sockets.delete(accepted);
      // After an orderly close, the target may still have data to send to the node.
      if (accepted.readableEnded && accepted.writableFinished) return;
      if (target instanceof Socket && !target.connecting) resetConnection(target);
      else target.destroy(new Error('the client has reset the connection'));
    });
    target.on('error', () => resetConnection(accepted));
    target.on('close', () => {
      if (!target.readableEnded) resetConnection(accepted);
    });
    accepted.pipe(target).pipe(accepted);
  }
}
