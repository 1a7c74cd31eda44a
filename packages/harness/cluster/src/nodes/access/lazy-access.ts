// Gives access to a node whose status the caller does not have. Most operations depend on the node's state, so
// each of them fetches the status first.
import { readAllLines } from './log-lines.js';
import type { LogQuery, LogSource, NodeAccess } from './access.js';

/** `open` returns an access with the node's current status. The constant fields are copied from `initial`. */
export function createLazyAccess(initial: NodeAccess, open: () => Promise<NodeAccess>): NodeAccess {
  return {
    node: initial.node,
    logPlace: initial.logPlace,
    files: {
      prefix: initial.files.prefix,
      kindOf: async (...args) => (await open()).files.kindOf(...args),
      pack: async (...args) => (await open()).files.pack(...args),
      unpack: async (...args) => (await open()).files.unpack(...args),
    },
    run: async (...args) => (await open()).run(...args),
    shell: async (...args) => (await open()).shell(...args),
    loggedUnits: async () => (await open()).loggedUnits(),
    log: (query) => openLazyLog(query, open),
    lastLines: async (...args) => (await open()).lastLines(...args),
    ssh: async () => (await open()).ssh(),
    dockerHost: async () => (await open()).dockerHost(),
  };
}

function openLazyLog(query: LogQuery, open: () => Promise<NodeAccess>): LogSource {
  let source: LogSource | undefined;
  let isClosed = false;
  const next: LogSource['next'] = async () => {
    if (source !== undefined) return source.next();
    const access = await open();
    return isClosed ? [] : (source ??= access.log(query)).next();
  };
  return {
    get seen() {
      return source?.seen ?? false;
    },
    next,
    more: () => readAllLines({ next }),
    remainder: () => source?.remainder() ?? [],
    close() {
      isClosed = true;
      source?.close();
    },
  };
}
