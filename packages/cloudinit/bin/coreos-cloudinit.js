#!/usr/bin/env node
require('../../../dist/programs/coreos-cloudinit/start.cjs');
