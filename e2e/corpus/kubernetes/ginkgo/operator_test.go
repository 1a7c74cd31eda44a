// A typical operator suite: the test and the operator share a client, the test retries its own requests
// and has short timeouts, and the process listens on a fixed port.
package operator

import (
	"net"
	"os"
	"testing"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
)

var client *Client
var metrics net.Listener

func TestOperator(t *testing.T) {
	RegisterFailHandler(Fail)
	RunSpecs(t, "Operator")
}

var _ = BeforeSuite(func() {
	var err error
	metrics, err = net.Listen("tcp", "127.0.0.1:"+os.Getenv("METRICS_PORT"))
	Expect(err).NotTo(HaveOccurred())
	client, err = Connect()
	Expect(err).NotTo(HaveOccurred())
	go Run(client)
})

func eventuallySend(method, path, body string) {
	GinkgoHelper()
	Eventually(func() error {
		_, err := client.Send(method, path, body)
		return err
	}, "10s").Should(Succeed())
}

var _ = Describe("an order", func() {
	BeforeEach(func() {
		eventuallySend("POST", configMaps, `{"metadata":{"name":"tea"}}`)
		DeferCleanup(eventuallySend, "DELETE", configMaps+"/tea", "")
	})

	It("gets done", func() {
		Eventually(func() (map[string]string, error) {
			order, err := client.Send("GET", configMaps+"/tea", "")
			return order.Data, err
		}, "1500ms", "250ms").Should(HaveKeyWithValue("state", "done"))
	})
})
