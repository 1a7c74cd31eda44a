// v3 throughput benchmarks, which send gRPC calls as fast as the members can respond.
import { putRequest, rangeRequest, txnRequest } from '@corral/etcd3';
import { loadCalls } from '../h2load.js';
import type { Call } from '../h2load.js';
import { measureRates, writesOnOneCore } from '../rates.js';
import type { Context, Figure, Goal, Row } from '../row.js';
import type { Trio } from '../trio.js';

type CallRow = {
  readonly id: string;
  readonly what: string;
  readonly call: Omit<Call, 'name'>;
  readonly rate: Goal;
  readonly p99?: Goal;
  readonly onOneCore?: Goal;
};

export const callers = 64;
export const warmUpSeconds = 10;
const key = 'bench';
const value = 'v'.repeat(256);
const kv = '/etcdserverpb.KV';
export const put: Call = {
  name: 'put',
  path: `${kv}/Put`,
  message: putRequest.encode({ key, value }),
};
export const txn: Call = {
  name: 'txn',
  path: `${kv}/Txn`,
  message: txnRequest.encode({
    compare: [{ key, target: 1, result: 1, createRevision: 0 }],
    success: [{ requestPut: { key, value } }, { requestRange: { key } }],
  }),
};
export const range: Call = {
  name: 'range',
  path: `${kv}/Range`,
  message: rangeRequest.encode({ key }),
};

export const v3Rows: readonly Row[] = (
  [
    {
      id: 'v3-put',
      what: 'Put',
      call: put,
      rate: { ratioLeast: 2 },
      p99: { ratioMost: 1 },
      onOneCore: writesOnOneCore,
    },
    {
      id: 'v3-txn',
      what: 'Txn of a comparison, a Put and a Range',
      call: txn,
      rate: { ratioLeast: 2 },
      p99: { ratioMost: 1 },
    },
    {
      id: 'v3-range',
      what: 'linearizable Range of one key',
      call: range,
      rate: { ratioLeast: 3 },
    },
    {
      id: 'v3-serializable',
      what: 'serializable Range of one key',
      call: { path: `${kv}/Range`, message: rangeRequest.encode({ key, serializable: true }) },
      rate: { ratioLeast: 2 },
    },
  ] satisfies readonly CallRow[]
).map((row) => ({
  id: row.id,
  what: `v3: ${row.what}, ${callers} callers`,
  api: 'v3',
  isWarm: true,
  play: (context) => play(row, context),
}));

async function play(row: CallRow, context: Context): Promise<readonly Figure[]> {
  const trios = await context.shared('v3');
  const ask = (trio: Trio, call: Call, seconds: number) => {
    const urls = trio.members.map(({ client }) => client);
    return loadCalls(context.folder, call, { urls, callers, seconds });
  };
  const call = { ...row.call, name: row.id };
  // Create the key and warm up the JIT, without measuring.
  for (const trio of trios) {
    await ask(trio, put, 1);
    await ask(trio, call, warmUpSeconds);
  }
  return measureRates(context, trios, {
    ask: (trio, seconds) => ask(trio, call, seconds),
    rate: row.rate,
    p99: row.p99,
    onOneCore: row.onOneCore,
  });
}
