// The Go source of a Ginkgo suite that the runner's tests use. It has one spec for each case that
// the runner must handle.

export const entrySource = `package p

import (
	"fmt"
	"os"
	"testing"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
)

func TestPlain(t *testing.T) { os.WriteFile("plain-ran", nil, 0o644) }

func TestShop(t *testing.T) {
	RegisterFailHandler(Fail)
	suite, reporter := GinkgoConfiguration()
	switch os.Getenv("MODE") {
	case "own-focus":
		suite.FocusStrings = []string{"cart adds"}
	case "own-report":
		reporter.JSONReport = "own.json"
	case "own-retries":
		suite.FlakeAttempts = 2
	case "fail-after":
		defer t.Error("leaked a goroutine")
	}
	RunSpecs(t, "Shop (v1.0)", suite, reporter)
}

func ran(name string) { fmt.Println("\\nran", name) }

var _ = BeforeSuite(func() {
	Expect(os.Getenv("MODE")).NotTo(Equal("before-suite"))
	if os.Getenv("MODE") == "skip-suite" {
		Skip("not today")
	}
})

var _ = AfterSuite(func() {
	Expect(os.Getenv("MODE")).NotTo(Equal("after-suite"))
	if os.Getenv("MODE") == "slow-clean-up" {
		ran("AfterSuite")
		select {}
	}
})
`;

export const specsSource = `package p

import (
	"errors"
	"fmt"
	"os"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"
)

func shared(name string) { It("is shared", func() { ran(name) }) }

var _ = Describe("cart", func() {
	It("adds", Label("fast"), func() { ran("adds") })
	It("adds twice", func() { ran("adds twice") })
	It("takes (a+|[é]$\\\\ and\\nmore: 1", func() { ran("takes") })
	It("repeats", func() { ran("first") })
	It("repeats", Label("fast"), func() { ran("second") })
	PIt("is pending", func() { ran("pending") })
	for _, n := range []int{1, 10} {
		name := fmt.Sprint("loop ", n)
		It(name, func() { ran(name) })
	}
	DescribeTable("table", ran, Entry("a", "entry a"), Entry("b", "entry b"))
	Context("twin", func() { shared("left") })
	Context("twin", func() { shared("right") })
	if os.Getenv("MODE") == "focused" {
		FIt("is focused", func() { ran("focused") })
	}
})

var _ = Describe("order", func() {
	Context("lifecycle", Ordered, func() {
		BeforeEach(func() { pause("BeforeEach") })
		AfterEach(func() { pause("AfterEach") })
		It("is placed", func() { pause("placed") })
		Context("later", Ordered, func() {
			It("is paid", func() { pause("paid"); Expect(os.Getenv("MODE")).NotTo(Equal("unpaid")) })
			It("is sent", func() { pause("sent") })
		})
	})
	It("stands alone", func() { ran("alone") })
})

var attempts = 0

var _ = Describe("outcome", func() {
	It("fails", func() { Expect(1).To(Equal(2)) })
	It("errs", func() { Expect(fmt.Errorf("get: %w", errors.New("refused"))).NotTo(HaveOccurred()) })
	It("panics", func() { var m map[int]int; m[0] = 1 })
	It("panics in the application", func() { divide(0) })
	It("gets an error", func() { err := errors.New("refused"); Expect(err).To(BeNil()) })
	It("gets no error", func() { var err error; Expect(err).To(HaveOccurred()) })
	It("ignores an error", func() {
		_ = divide(1)
		Fail("lost")
	})
	It("skips", func() { Skip("no") })
	It("flakes", FlakeAttempts(3), func() { attempts++; Expect(attempts).To(Equal(2)) })
	It("times out", SpecTimeout(time.Second), func(ctx SpecContext) {
		Eventually(ctx, func() int { return 1 }).Should(Equal(3))
	})
	It("crashes", func() { go func() { panic("address already in use") }(); select {} })
	It("asserts in a goroutine", func() { go func() { Expect(4).To(BeZero()) }(); select {} })
	It("cleans up badly", func() { DeferCleanup(func() { Fail("left over") }) })
	It("hangs", func() {
		By("waiting for the invoice")
		fmt.Println("paused hangs")
		waitForGate() // hangs here
	})
	It("has goroutines", func() {
		go func() { worker() }()
		go controller()
		Eventually(started).Should(HaveLen(2))
		pause("goroutines")
		Fail("at the end")
	})
})

func worker() { started <- true; select {} }

// If PAUSES is set, pause blocks until the calling test writes a byte to stdin.
func pause(name string) {
	ran(name)
	if os.Getenv("PAUSES") != "" {
		fmt.Println("paused", name)
		waitForGate()
	}
}

func waitForGate() { os.Stdin.Read(make([]byte, 1)) }
`;

export const suiteFiles = {
  'p.go':
    'package p\n\nvar started = make(chan bool, 2)\n\nfunc controller() { started <- true; select {} }\n\nfunc divide(n int) int { return 1 / n }\n',
  'entry_test.go': entrySource,
  'specs_test.go': specsSource,
};
