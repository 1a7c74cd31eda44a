// Makes envtest's CRDs look older than they are. While a CRD has been established for less than 5
// s, an API server delays every create of its resources by 2 s. That would slow down only the first
// runs on a pooled server, and make their timing differ from later runs.
import type { Etcd3Client } from '@corral/etcd-client/v3';
import { systemClock } from '@corral/kit';
import { crdKeyPrefix } from '../changes/stored-objects.js';

type Crd = {
  readonly metadata: { readonly name: string };
  readonly status?: {
    readonly conditions?: { type: string; status: string; lastTransitionTime: string }[] | null;
  };
};

const [recentMs, backdatedMs] = [5_000, 60_000];

/** Backdates each newly established CRD under `prefix` that `shouldBackdate` accepts, until `signal` aborts. */
export async function backdateCrds(
  store: Etcd3Client,
  prefix: string,
  {
    shouldBackdate,
    signal,
  }: { readonly shouldBackdate: (name: string) => Promise<boolean>; readonly signal: AbortSignal },
): Promise<void> {
  for await (const { type, kv } of store.watch({ prefix: prefix + crdKeyPrefix }, { signal })) {
    if (type === 'delete') continue;
    const crd = JSON.parse(kv.value) as Crd;
    const established = crd.status?.conditions?.find(
      (condition) => condition.type === 'Established',
    );
    const now = systemClock.wallTime();
    if (
      established?.status !== 'True' ||
      now - Date.parse(established.lastTransitionTime) > recentMs
    )
      continue;
    if (!(await shouldBackdate(crd.metadata.name))) continue;
    established.lastTransitionTime = new Date(now - backdatedMs).toISOString().replace(/\.\d+/, '');
    // Write only if the CRD is unchanged. A conflict needs no retry here, because the watch event of the other
    // write triggers a new attempt.
    await store.txn({
      if: [{ key: kv.key, modRevision: kv.modRevision }],
      then: [{ put: kv.key, value: JSON.stringify(crd) }],
    });
  }
}
