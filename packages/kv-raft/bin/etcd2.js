#!/usr/bin/env node
require('../../../dist/programs/etcd2/start.cjs');
