// The keys panel. A store that serves both the v2 and the v3 API has a separate keyspace for each.
import { signal } from '@preact/signals';
import { Button } from '../../common/components.js';
import { clusterState } from '../../common/state.js';
import { V2Keys } from './v2-keys.js';
import { V3Keys } from './v3-keys.js';

/** The API version that the user selected. If undefined, the panel shows v3 for a real etcd and v2 otherwise. */
const selectedApi = signal<'v2' | 'v3' | undefined>(undefined);

export function KeysPanel() {
  const status = clusterState.value?.status;
  if (status?.v3 !== true) return <V2Keys />;
  const api = selectedApi.value ?? (status.etcd === undefined ? 'v2' : 'v3');
  return (
    <>
      <div class="keyspaces" role="group" aria-label="API">
        {(['v2', 'v3'] as const).map((version) => (
          <Button
            key={version}
            pressed={version === api}
            onPress={() => (selectedApi.value = version)}
          >
            {`${version} keyspace`}
          </Button>
        ))}
        <span>
          <code>etcdctl put</code> writes to v3, and <code>etcdctl set</code> to v2.
        </span>
      </div>
      {api === 'v2' ? <V2Keys /> : <V3Keys />}
    </>
  );
}
