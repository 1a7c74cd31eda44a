// The etcd-proxy program, which is the entry point of the proxy image. It does what
// `etcd2 --proxy on` does, without the store.
import { initServerProcess, configOrExit } from '@corral/server-kit';
import { readProxyConfig } from './config.js';
import { findPeers, runProxy } from './run-proxy.js';

const config = configOrExit(readProxyConfig(process.argv.slice(2), process.env));
const { server, context } = initServerProcess(config);
const options = { ...context, config };
try {
  const proxy = await runProxy(options, await findPeers(options));
  server.started(() => proxy.close());
} catch (error) {
  if (!server.signal.aborted) server.fail(error);
}
