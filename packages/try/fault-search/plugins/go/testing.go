// Corral adds this file to Go's testing package with `go test -overlay`, and inserts the calls of these functions (see
// src/runners/go/instrument.ts). It reports a test's failures and the start of its cleanup, holds the test at both, and
// dumps all goroutines on request. It must compile with every supported Go version.
package testing

import (
	"fmt"
	"os"
	"reflect"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"time"
	_ "unsafe" // Required by go:linkname.
)

var corral struct {
	sync.Mutex
	directory, testName, holdFile string
	test                          *T
	testFunction                  string
	failures                      int
	cleanup                       sync.Once
	stderr                        *os.File
}

func init() {
	corral.directory, corral.testName = os.Getenv("CORRAL_GO_DIRECTORY"), os.Getenv("CORRAL_GO_TEST")
	corral.holdFile = os.Getenv("CORRAL_TRY_HOLD")
	if corral.directory == "" {
		return
	}
	// A test may start its own binary again, and that process must not respond.
	os.Unsetenv("CORRAL_GO_DIRECTORY")
	os.Unsetenv("CORRAL_GO_TEST")
	if corral.testName != "" {
		// Use one pipe, as `go test` does, so that the output before the first failure is known.
		// Keep the original file, or its finalizer would close descriptor 2, to which Go prints panics.
		corral.stderr, os.Stderr = os.Stderr, os.Stdout
	}
	go corralServeDumps()
}

// corralServeDumps must not be visible to tests that look for leaked goroutines. The directive gives it a name in the
// runtime package, which makes it a system goroutine. NumGoroutine, stack dumps and profiles leave those out.
//
//go:linkname corralServeDumps runtime.corralServeDumps
func corralServeDumps() {
	request := corral.directory + "/dump-request"
	for ; ; time.Sleep(2 * time.Millisecond) {
		if _, err := os.Stat(request); err == nil {
			os.WriteFile(corral.directory+"/dump", corralStack(true), 0o600)
			os.Remove(request)
		}
	}
}

func corralStart(t *T, function func(*T)) {
	if corralIsSelected(&t.common) {
		corral.Lock()
		defer corral.Unlock()
		corral.test, corral.testFunction = t, runtime.FuncForPC(reflect.ValueOf(function).Pointer()).Name()
	}
}

// corralIsSelected excludes the T of a testing/synctest bubble, which has the name of its test but ends before it.
func corralIsSelected(c *common) bool {
	return c.name != "" && c.name == corral.testName && !corralIsInBubble()
}

// corralIsInBubble reads the header of the stack trace, such as "goroutine 7 [running, synctest bubble 1]:".
func corralIsInBubble() bool {
	var buffer [128]byte
	header := strings.SplitN(string(buffer[:runtime.Stack(buffer[:], false)]), "]", 2)[0]
	return strings.Contains(header, "synctest")
}

// corralFail is called by Error, Fatal and their variants with the message, and by Fail without one.
func corralFail(c *common, message string) {
	// A test of an assertion helper may fail a nameless T on purpose.
	if corral.testName == "" || c.name == "" {
		return
	}
	corral.Lock()
	count := corral.failures
	if count == 0 || message != "" {
		corral.failures++
	}
	corral.Unlock()
	if count > 0 && (message == "" || count > 20) {
		return
	}
	c.mu.Lock()
	frame := c.frameSkip(2)
	c.mu.Unlock()
	stack := string(corralStack(false))
	corralReport("failure", frame.File, fmt.Sprint(frame.Line), message, stack)
	if count > 0 {
		return
	}
	if message == "" {
		fmt.Println("=== FIRST FAILURE")
	}
	// Any other goroutine may be one that the application needs in order to recover. In a bubble, a hold would stop the
	// fake clock, and with it the application's timers.
	if strings.Contains(stack, "\ntesting.tRunner(") && !corralIsInBubble() {
		corralHold()
	}
}

// CorralCleanup returns a function that the caller defers. If the caller is the test, that function starts the cleanup.
func CorralCleanup() func() {
	var caller [1]uintptr
	frame, _ := runtime.CallersFrames(caller[:runtime.Callers(2, caller[:])]).Next()
	corral.Lock()
	defer corral.Unlock()
	t := corral.test
	// A test of a testify suite is a method with the name of the subtest.
	method := "." + corral.testName[strings.LastIndex(corral.testName, "/")+1:]
	isMethod := strings.HasPrefix(method, ".Test") && strings.HasSuffix(frame.Function, method)
	if t == nil || (frame.Function != corral.testFunction && !isMethod) {
		return func() {}
	}
	return func() {
		// Parallel subtests only run after the function of their parent has returned.
		if len(t.sub) == 0 {
			corralCleanup(&t.common)
		}
	}
}

func corralCleanup(c *common) {
	if corralIsSelected(c) {
		corral.cleanup.Do(func() {
			corralHold()
			corralReport("cleanup", "", "", "", "")
		})
	}
}

func corralHold() {
	for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); time.Sleep(20 * time.Millisecond) {
		if _, err := os.Stat(corral.holdFile); err != nil {
			return
		}
	}
}

func corralReport(event, file, line, message, stack string) {
	events, err := os.OpenFile(corral.directory+"/events", os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err == nil {
		defer events.Close()
		message = strings.NewReplacer("\x00", "", "\x01", "").Replace(message)
		// In a bubble, time.Now reads a fake clock that starts in the year 2000.
		var now syscall.Timeval
		syscall.Gettimeofday(&now)
		fmt.Fprintf(events, "%s\x00%d\x00%s\x00%s\x00%s\x00%s\x01", event, now.Nano(), file, line, message, stack)
	}
}

func corralStack(all bool) []byte {
	for buffer := make([]byte, 1<<17); ; buffer = make([]byte, 4*len(buffer)) {
		if size := runtime.Stack(buffer, all); size < len(buffer) {
			return buffer[:size]
		}
	}
}
