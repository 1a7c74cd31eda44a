// Corral adds this file to a package whose tests call Reconcile directly, and wraps each of those calls in
// corralReconcile. It does so with `go test -overlay`, so the user's files do not change.
//
// Each call opens a connection to Corral, and reports its kind and the outcome of every attempt. Corral responds whether
// a manager would call Reconcile again. All names start with "corral", so that they cannot collide with the package's.
package corral

// The directive hides that this is a test file. Otherwise, a panic in Reconcile would be located here.
//line corral/reconcile.go:10

import (
	corralFmt "fmt"
	corralNet "net"
	corralOS "os"
	corralReflect "reflect"
	corralRuntime "runtime"
	corralStrings "strings"
	corralTime "time"
)

// corralReconcile wraps a Reconcile method. It returns any other function with that name unchanged.
func corralReconcile[F any](reconcile F) F {
	value := corralReflect.ValueOf(reconcile)
	if !corralIsReconciler(value.Type()) {
		return reconcile
	}
	return corralReflect.MakeFunc(value.Type(), func(args []corralReflect.Value) []corralReflect.Value {
		return corralCall(value, args)
	}).Interface().(F)
}

// corralIsReconciler recognizes func([ctx,] Request) (Result, error). A function that takes an object instead of a
// request cannot be called again, because a manager would first read the object again.
func corralIsReconciler(function corralReflect.Type) bool {
	if function.Kind() != corralReflect.Func || function.NumOut() != 2 || function.NumIn() == 0 || function.NumIn() > 2 {
		return false
	}
	request, result := function.In(function.NumIn()-1), function.Out(0)
	if request.Kind() != corralReflect.Struct || result.Kind() != corralReflect.Struct {
		return false
	}
	_, canRequeue := result.FieldByName("RequeueAfter")
	return canRequeue && request.Comparable() && function.Out(1).String() == "error"
}

func corralCall(reconcile corralReflect.Value, args []corralReflect.Value) (results []corralReflect.Value) {
	address := corralOS.Getenv("CORRAL_RECONCILE_ADDRESS")
	kind := corralClassifyCall()
	// A manager would only repeat the outermost call.
	if address == "" || kind == "nested" {
		return reconcile.Call(args)
	}
	connection, err := corralNet.Dial("tcp", address)
	if err != nil {
		return reconcile.Call(args)
	}
	defer connection.Close()
	corralFmt.Fprintln(connection, kind)
	// Each response is a verb, and whether Corral injected a fault into the attempt.
	var verb string
	var wasFaulted bool
	corralFmt.Fscanln(connection, &verb, &wasFaulted)
	for isFinal := false; ; {
		attempt := reconcile.Call(args)
		corralFmt.Fprintln(connection, corralDescribe(attempt))
		if _, err := corralFmt.Fscanln(connection, &verb, &wasFaulted); err != nil {
			return attempt
		}
		if wasFaulted && !attempt[1].IsNil() {
			// Log the error as a manager does. The log also shows that the reconciler got the error, and not the test.
			now := corralTime.Now().Format(corralTime.RFC3339)
			corralFmt.Fprintf(corralOS.Stderr, "%s\tERROR\tReconciler error\t%v\n", now, attempt[1].Interface())
		}
		// The test gets the result of the first attempt without a fault. Later attempts only let the objects settle.
		if !isFinal {
			results, isFinal = attempt, !wasFaulted
		}
		if verb != "call" {
			return results
		}
	}
}

// corralClassifyCall returns "nested" inside another call, and otherwise "foreground" if the test waits for this call.
// On any other goroutine, the caller is a manager, or the test goes on to send requests that would be mistaken for the
// reconciler's. Corral only needs to know of such a "background" call because it may overlap with a foreground call.
func corralClassifyCall() string {
	var callers [1024]uintptr
	// Skip runtime.Callers, this function and corralCall.
	frames := corralRuntime.CallersFrames(callers[:corralRuntime.Callers(3, callers[:])])
	for {
		frame, hasMore := frames.Next()
		if corralStrings.HasSuffix(frame.Function, ".corralCall") {
			return "nested"
		}
		if frame.Function == "testing.tRunner" || corralStrings.Contains(frame.Function, "/ginkgo/v2/internal.(*Suite).runNode") {
			return "foreground"
		}
		if !hasMore {
			return "background"
		}
	}
}

func corralDescribe(results []corralReflect.Value) string {
	err, _ := results[1].Interface().(error)
	if err == nil {
		for _, name := range []string{"Requeue", "RequeueAfter"} {
			if field := results[0].FieldByName(name); field.IsValid() && !field.IsZero() {
				return "requeue"
			}
		}
		return "done"
	}
	if corralIsTerminal(err) {
		return "done"
	}
	return "requeue"
}

// corralIsTerminal recognizes reconcile.TerminalError, which a manager does not retry.
func corralIsTerminal(err error) bool {
	if corralStrings.HasSuffix(corralFmt.Sprintf("%T", err), ".terminalError") {
		return true
	}
	switch wrapper := err.(type) {
	case interface{ Unwrap() error }:
		return corralIsTerminal(wrapper.Unwrap())
	case interface{ Unwrap() []error }:
		for _, cause := range wrapper.Unwrap() {
			if corralIsTerminal(cause) {
				return true
			}
		}
	}
	return false
}
