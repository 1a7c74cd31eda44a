#!/usr/bin/env node
require('../dist/fleetctl/launch-main.cjs');
