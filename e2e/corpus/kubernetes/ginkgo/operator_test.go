// A typical operator suite: the test and the operator share a client, the test retries its own requests
// and has short timeouts, and the process listens on a fixed port.
package operator

import (
	"fmt"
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

// recordProcess lets the calling test see which runs have shared a process.
func recordProcess(name string) {
	file, err := os.OpenFile(name, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
	Expect(err).NotTo(HaveOccurred())
	defer file.Close()
	fmt.Fprintln(file, os.Getpid())
}

var _ = Describe("an order", func() {
	BeforeEach(func() {
		recordProcess("pids")
		// Nothing deletes this object, so the spec can only be repeated if Corral does.
		eventuallySend("POST", "/api/v1/namespaces", `{"metadata":{"name":"shop"}}`)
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

var _ = Describe("a depot", Ordered, func() {
	BeforeAll(func() { eventuallySend("POST", "/api/v1/namespaces", `{"metadata":{"name":"depot"}}`) })

	for _, name := range []string{"opens", "stays open"} {
		It(name, func() {
			eventuallySend("GET", "/api/v1/namespaces/depot", "")
			recordProcess("ordered-pids")
		})
	}
})

// Corral runs the last spec in a process of its own, and the others in a shared one.
var _ = It("serves metrics", func() {
	Expect(metrics.Addr().String()).To(HaveSuffix(os.Getenv("METRICS_PORT")))
})
