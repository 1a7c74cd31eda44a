// The runtime of a bare cluster: the links, proxies and discovery service of the process runtime,
// with nodes that are only etcd processes.
import type { NodeHandle } from '../../model/runtime/runtime.js';
import type { ProcessNodeOptions } from '../process/node-options.js';
import { ProcessRuntime } from '../process/runtime.js';
import type { ProcessRuntimeOptions } from '../process/runtime.js';
import { BareNode } from './node.js';

export class BareRuntime extends ProcessRuntime {
  readonly #portBlock: number;

  constructor(options: ProcessRuntimeOptions, portBlock: number) {
    super(options);
    this.#portBlock = portBlock;
  }

  protected override createNode(options: ProcessNodeOptions): NodeHandle {
    return new BareNode({ ...options, portBlock: this.#portBlock });
  }
}
