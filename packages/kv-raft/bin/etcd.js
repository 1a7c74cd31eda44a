#!/usr/bin/env node
require('../../../dist/programs/etcd/start.cjs');
