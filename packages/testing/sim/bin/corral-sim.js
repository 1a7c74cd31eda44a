#!/usr/bin/env node
import { requireNode } from '@corral/kit/needed-node';
requireNode();
await import('../../../../tools/build/run-sources.js');
