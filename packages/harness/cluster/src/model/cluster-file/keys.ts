// The keys of a cluster file, which are named after the flags of `corral up`, and the JSON Schema
// that follows from them. A flag that destroys data or reaches an outside etcd never gets a key.
import { presets } from '../plan/presets.js';

export type KeyDefinition = {
  /** A list may also be written as its only item. A map's entries become NAME=VALUE. */
  readonly shape: 'single' | 'list' | 'map';
  readonly types: readonly ('string' | 'integer' | 'number' | 'boolean')[];
  readonly choices?: readonly string[];
  readonly description: string;
  readonly example: string;
};

const definitions = {
  name: {
    shape: 'single',
    types: ['string'],
    description: "The cluster's name.",
    example: 'myapp',
  },
  preset: {
    shape: 'single',
    types: ['string'],
    choices: presets,
    description: 'A cluster architecture from the CoreOS guide.',
    example: 'production',
  },
  runtime: {
    shape: 'single',
    types: ['string'],
    choices: ['auto', 'process', 'docker'],
    description: 'Whether nodes are processes or containers.',
    example: 'docker',
  },
  central: {
    shape: 'single',
    types: ['integer'],
    description: 'The number of central nodes, which are etcd members.',
    example: '3',
  },
  workers: {
    shape: 'single',
    types: ['integer'],
    description: 'The number of workers.',
    example: '2',
  },
  store: {
    shape: 'single',
    types: ['string'],
    choices: ['corral', 'etcd'],
    description: "Corral's etcd, or the real etcd on PATH.",
    example: 'etcd',
  },
  failover: {
    shape: 'single',
    types: ['string'],
    choices: ['etcd', 'quick'],
    description: 'The behavior when the leader is lost.',
    example: 'quick',
  },
  'cloud-config': {
    shape: 'map',
    types: ['string'],
    description: 'The cloud-config file for a role (central, worker) or a node (n1, w2).',
    example: '{ worker: worker.yaml }',
  },
  set: {
    shape: 'map',
    types: ['string', 'number', 'boolean'],
    description: 'Settings of etcd and the other components, by name.',
    example: '{ max-txn-ops: 64 }',
  },
  port: {
    shape: 'list',
    types: ['integer'],
    description: 'Ports on localhost that forward to a live member.',
    example: '[2379]',
  },
  mount: {
    shape: 'list',
    types: ['string'],
    description:
      'Host files or directories to show on nodes: [ROLE|NODE=]HOST_PATH:NODE_PATH[:rw].',
    example: '[worker=./app:/opt/app]',
  },
  'load-image': {
    shape: 'list',
    types: ['string'],
    description: "Images to copy from the host's Docker into the nodes' Docker: [ROLE|NODE=]IMAGE.",
    example: '[worker=myapp:dev]',
  },
  publish: {
    shape: 'list',
    types: ['string', 'integer'],
    description: 'TCP ports of nodes to offer on localhost: [ROLE|NODE=][HOST_PORT:]PORT.',
    example: '[w1=8080:8000]',
  },
} as const;

export type FileKey = keyof typeof definitions;

export const keyDefinitions: Readonly<Record<FileKey, KeyDefinition>> = definitions;
export const fileKeys = Object.keys(definitions) as readonly FileKey[];

/** Returns the contents of docs/corral.schema.json. */
export function buildSchema(): object {
  return {
    $schema: 'http://json-schema.org/draft-07/schema#',
    title: 'A Corral cluster file',
    type: 'object',
    additionalProperties: false,
    properties: Object.fromEntries(fileKeys.map((key) => [key, describeKey(keyDefinitions[key])])),
  };
}

function describeKey({ shape, types, choices, description }: KeyDefinition): object {
  const value = choices === undefined ? { type: types } : { enum: choices };
  switch (shape) {
    case 'single':
      return { description, ...value };
    case 'list':
      return { description, anyOf: [{ type: 'array', items: value }, value] };
    case 'map':
      return { description, type: 'object', additionalProperties: value };
  }
}
