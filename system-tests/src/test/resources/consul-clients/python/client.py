import consul, os
host, port = os.environ['CONSUL_HTTP_ADDR'].split(':')
c = consul.Consul(host, int(port))
c.agent.service.register('py', service_id='py-1', port=82, check=consul.Check.ttl('30s'))
c.agent.check.ttl_pass('service:py-1')
found = []
while not found:
    index, found = c.health.service('py', passing=True)
c.kv.put('py/k', 'v')
c.agent.service.deregister('py-1')
print(found[0]['Service']['Port'], c.kv.get('py/k')[1]['Value'])
