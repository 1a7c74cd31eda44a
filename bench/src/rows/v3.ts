// v3 throughput benchmarks, which send gRPC calls as fast as the members can respond.
import { putRequest, rangeRequest, txnRequest } from '@corral/etcd3';
import { loadCalls } from '../h2load.js';
import type { Call } from '../h2load.js';
import { measureRates, writesOnOneCore } from '../rates.js';
import type { Context, Figure, Goal, Row } from '../row.js';
import type { Trio } from '../trio.js';

type CallSpec = {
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
const kvService = '/etcdserverpb.KV';
export const put: Call = {
  name: 'put',
  path: `${kvService}/Put`,
  message: putRequest.encode({ key, value }),
};
export const txn: Call = {
  name: 'txn',
  path: `${kvService}/Txn`,
  message: txnRequest.encode({
    compare: [{ key, target: 1, result: 1, createRevision: 0 }],
    success: [{ requestPut: { key, value } }, { requestRange: { key } }],
  }),
};
export const range: Call = {
  name: 'range',
  path: `${kvService}/Range`,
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
      call: {
        path: `${kvService}/Range`,
        message: rangeRequest.encode({ key, serializable: true }),
      },
      rate: { ratioLeast: 2 },
    },
  ] satisfies readonly CallSpec[]
).map((spec) => ({
  id: spec.id,
  what: `v3: ${spec.what}, ${callers} callers`,
  api: 'v3',
  isWarm: true,
  play: (context) => runCallBenchmark(spec, context),
}));

async function runCallBenchmark(spec: CallSpec, context: Context): Promise<readonly Figure[]> {
  const clusters = await context.shared('v3');
  const runLoad = (cluster: Trio, call: Call, seconds: number) => {
    const urls = cluster.members.map(({ client: clientUrl }) => clientUrl);
    return loadCalls(context.folder, call, { urls, callers, seconds });
  };
  const call = { ...spec.call, name: spec.id };
  // Create the key and warm up the JIT, without measuring.
  for (const cluster of clusters) {
    await runLoad(cluster, put, 1);
    await runLoad(cluster, call, warmUpSeconds);
  }
  return measureRates(context, clusters, {
    ask: (cluster, seconds) => runLoad(cluster, call, seconds),
    rate: spec.rate,
    p99: spec.p99,
    onOneCore: spec.onOneCore,
  });
}
