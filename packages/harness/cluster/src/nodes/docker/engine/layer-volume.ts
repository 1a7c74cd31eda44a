// The volume of the layer store, which belongs to no cluster. See images/layer-store.ts.
import type Docker from 'dockerode';
import { storeDir } from '../layer-program/protocol.js';

export const layerVolume = 'corral-layers';

/** The engine creates the volume with the first container that has this mount. */
export function layerStoreMount(access: 'read-only' | 'writable'): Docker.MountSettings {
  return {
    Type: 'volume',
    Source: layerVolume,
    Target: storeDir,
    ReadOnly: access === 'read-only',
  };
}
