// Opens outgoing TLS connections with the TCP options that plain connections get. On Node 20 and 22,
// `tls.connect` ignores `noDelay` and `keepAlive`, and therefore so does every https agent. Without
// TCP_NODELAY, the second of two small writes waits about 40 ms for a delayed ACK.
import type { Agent, AgentOptions } from 'node:https';
import type { Socket } from 'node:net';
import { connect } from 'node:tls';
import type { ConnectionOptions, TLSSocket } from 'node:tls';

type KeepAliveOptions = {
  readonly keepAlive?: boolean | undefined;
  /** The idle time before the first TCP keep-alive probe, in milliseconds. */
  readonly keepAliveInitialDelay?: number | undefined;
};

/** Like `tls.connect`, but always sets TCP_NODELAY, and honors the keep-alive options of `net.connect`. */
export function connectTls(options: ConnectionOptions & KeepAliveOptions): TLSSocket {
  return setTcpOptions(connect(options), options);
}

/** Like `new https.Agent`, but its connections get the same TCP options as those of an `http.Agent`. */
export function createHttpsAgent(options: AgentOptions = {}): Agent {
  // Load the module on first use, because most programs that import this package do not need it.
  const agent = new (process.getBuiltinModule('node:https').Agent)(options);
  const createConnection = agent.createConnection.bind(agent);
  const { keepAlive, keepAliveMsecs: keepAliveInitialDelay = 1_000 } = options;
  agent.createConnection = (...args) =>
    setTcpOptions(createConnection(...args) as Socket, { keepAlive, keepAliveInitialDelay });
  return agent;
}

function setTcpOptions<S extends Socket>(socket: S, options: KeepAliveOptions): S {
  socket.setNoDelay(true);
  if (options.keepAlive === true) socket.setKeepAlive(true, options.keepAliveInitialDelay);
  return socket;
}
