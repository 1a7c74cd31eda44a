// What each fault does to a user's programs. docs/reference/faults.md summarizes this table.
import type { FaultKind } from '@corral/cluster';
import * as observe from './observers.js';
import type { Column } from './programs.js';

export type Row = {
  readonly kind: FaultKind;
  readonly title: string;
  /** Arguments of `corral fault`. These faults are active together. */
  readonly commands: readonly string[];
  /** What `observer` checks, for the title of the test. */
  readonly effect: string;
  readonly observer: observe.Observer;
  /** The node whose programs are observed. The default is w1. */
  readonly node?: 'w2';
  /** The columns that apply. The default is all. */
  readonly columns?: readonly Column[];
  /** Why the fault misses the programs. No other cause is acceptable on a current container node. */
  readonly warning?: 'clock' | 'published-port';
  /** The fault would reach none of the programs' files, so the command fails. */
  readonly isRejected?: true;
  /** The fault needs an I/O controller. The programs write in turn, or they would delay each other. */
  readonly throttlesDisk?: true;
  /** The programs and their containers are replaced after the injection. */
  readonly restartsPrograms?: true;
  /** The gate runs this row. */
  readonly isInSample?: true;
};

const localColumns: readonly Column[] = ['Unit', 'Root container', 'Non-root container'];

export const rows: readonly Row[] = [
  {
    kind: 'kill',
    title: '`kill`',
    commands: ['kill w1'],
    effect: 'It dies, and loses no write',
    observer: observe.shutdown({ signal: '', losesData: false }),
  },
  {
    kind: 'pause',
    title: '`pause`',
    commands: ['pause w1'],
    effect: 'It freezes, and keeps its connections',
    observer: observe.stall,
  },
  {
    kind: 'stop',
    title: '`stop`',
    commands: ['stop w1'],
    effect: 'SIGTERM',
    observer: observe.shutdown({ signal: 'SIGTERM', losesData: false }),
  },
  {
    kind: 'power-loss',
    title: '`power-loss`',
    commands: ['power-loss w1'],
    effect: 'It dies, and loses unsynced writes',
    observer: observe.shutdown({ signal: '', losesData: true }),
    isInSample: true,
  },
  {
    kind: 'corrupt',
    title: '`corrupt`',
    commands: ['corrupt w1 --files /srv/data/corruptible'],
    effect: 'It dies, and then reads the damaged file',
    observer: observe.corruption,
  },
  {
    kind: 'disk',
    title: '`disk --delay`',
    commands: ['disk w1 --delay 1s'],
    effect: 'Syncing 4 KiB takes about that long',
    observer: observe.slowResponse('write', /^ok$/, { minMs: 500, maxMs: 3_000 }),
    throttlesDisk: true,
  },
  {
    kind: 'disk',
    title: '`disk --delay`, program starts later',
    commands: ['disk w1 --delay 1s'],
    effect: 'Syncing 4 KiB takes about that long',
    observer: observe.slowResponse('write', /^ok$/, { minMs: 500, maxMs: 3_000 }),
    columns: localColumns,
    throttlesDisk: true,
    restartsPrograms: true,
  },
  {
    kind: 'disk',
    title: '`disk --full`',
    commands: ['disk w1 --full'],
    effect: '`ENOSPC`',
    observer: observe.writeError('No space left on device', { reboots: false }),
    isInSample: true,
  },
  {
    kind: 'disk',
    title: '`disk --error`',
    commands: ['disk w1 --error'],
    effect: '`EIO`, and a reboot on healing',
    observer: observe.writeError('Input/output error', { reboots: true }),
  },
  {
    kind: 'discovery',
    title: '`kill discovery`',
    commands: ['kill discovery'],
    effect: 'Its discovery requests fail',
    observer: observe.discoveryOutage,
    columns: localColumns,
  },
  {
    kind: 'no-leader',
    title: '`no-leader`',
    commands: ['no-leader'],
    effect: 'Its writes to etcd fail',
    observer: observe.storeOutage,
    columns: localColumns,
  },
  {
    kind: 'cut',
    title: '`partition`',
    commands: ['partition w2 / w1', 'partition client / w1 --published'],
    effect: 'Open and new connections stall',
    observer: observe.stall,
    isInSample: true,
  },
  {
    kind: 'refuse',
    title: '`refuse`',
    commands: ['refuse w2:w1', 'refuse client:w1 --published'],
    effect: 'Connections are reset, and new ones refused',
    observer: observe.reset(/refused/i),
  },
  {
    kind: 'reset',
    title: '`reset`',
    commands: ['reset w2:w1', 'reset client:w1 --published'],
    effect: 'Open connections are reset',
    observer: observe.reset(/^pong$/),
    isInSample: true,
  },
  {
    kind: 'slow',
    title: '`slow --delay`',
    commands: ['slow w1:w2 --delay 500ms', 'slow w1:client --delay 500ms --published'],
    effect: 'Latency',
    observer: observe.slowResponse('ping', /^pong$/, { minMs: 490 }),
  },
  {
    kind: 'slow',
    title: '`slow --rate`',
    commands: ['slow w1:w2 --rate 2mbit', 'slow w1:client --rate 2mbit --published'],
    effect: 'Limited bandwidth',
    observer: observe.slowResponse('download 400000', /^0{400000}$/, { minMs: 1_000 }),
  },
  {
    kind: 'drop',
    title: '`drop`',
    commands: ['drop w2:w1 --loss 100%', 'drop client:w1 --loss 100% --published'],
    effect: 'Connections stall while packets are lost',
    observer: observe.stall,
  },
  {
    kind: 'clock',
    title: '`clock`',
    commands: ['clock w1 --offset 1h'],
    effect: 'None',
    observer: observe.unaffectedClock,
    columns: localColumns,
    warning: 'clock',
    isInSample: true,
  },
  {
    kind: 'power-loss',
    title: '`power-loss` without `--disk`',
    commands: ['power-loss w2'],
    effect: 'Rejected',
    observer: observe.unaffectedWrites,
    node: 'w2',
    columns: localColumns,
    isRejected: true,
  },
  {
    kind: 'disk',
    title: '`disk` without `--disk`',
    commands: ['disk w2 --delay 5m', 'disk w2 --full', 'disk w2 --error'],
    effect: 'Rejected',
    observer: observe.unaffectedWrites,
    node: 'w2',
    columns: localColumns,
    isRejected: true,
  },
  {
    kind: 'cut',
    title: '`partition` without `--published`',
    commands: ['partition client / w1'],
    effect: 'None',
    observer: observe.unaffectedConnections,
    columns: ['Published port'],
    warning: 'published-port',
  },
  {
    kind: 'refuse',
    title: '`refuse` without `--published`',
    commands: ['refuse client:w1'],
    effect: 'None',
    observer: observe.unaffectedConnections,
    columns: ['Published port'],
    warning: 'published-port',
  },
  {
    kind: 'reset',
    title: '`reset` without `--published`',
    commands: ['reset client:w1'],
    effect: 'None',
    observer: observe.unaffectedConnections,
    columns: ['Published port'],
    warning: 'published-port',
  },
  {
    kind: 'slow',
    title: '`slow` without `--published`',
    commands: ['slow w1:client --delay 5m'],
    effect: 'None',
    observer: observe.unaffectedConnections,
    columns: ['Published port'],
    warning: 'published-port',
  },
  {
    kind: 'drop',
    title: '`drop` without `--published`',
    commands: ['drop client:w1 --loss 100%'],
    effect: 'None',
    observer: observe.unaffectedConnections,
    columns: ['Published port'],
    warning: 'published-port',
  },
];
