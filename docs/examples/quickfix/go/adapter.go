// Follows the instructions of `portcullis certify` with an unmodified QuickFIX/Go. The argument is a
// settings file with one session. Commands: docs/test-your-client.md, "QuickFIX".
package main

import (
	"bufio"
	"fmt"
	"log"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quickfixgo/quickfix"
	"github.com/quickfixgo/quickfix/store/file"
	"github.com/quickfixgo/tag"
	"github.com/shopspring/decimal"
)

type order struct {
	clOrdID, symbol, side string
	filled, open          decimal.Decimal
}

type adapter struct {
	session    quickfix.SessionID
	initiator  *quickfix.Initiator
	isLoggedOn atomic.Bool
	mutex      sync.Mutex
	orders     map[string]*order // By every ClOrdID that they have had. The first one is the label.
	position   decimal.Decimal   // Of the one instrument that certification trades.
	cash       decimal.Decimal
}

func main() {
	if len(os.Args) != 2 {
		log.Fatal("usage: portcullis certify -- adapter SETTINGS")
	}
	settings := must(quickfix.ParseSettings(must(os.Open(os.Args[1]))))
	for key, variable := range map[string]string{
		"SocketConnectHost": "PORTCULLIS_HOST",
		"SocketConnectPort": "PORTCULLIS_PORT",
		"FileStorePath":     "PORTCULLIS_STORE",
		"HeartBtInt":        "PORTCULLIS_HEARTBEAT_S",
	} {
		settings.GlobalSettings().Set(key, os.Getenv(variable))
	}
	a := &adapter{orders: map[string]*order{}}
	a.initiator = must(quickfix.NewInitiator(a, file.NewStoreFactory(settings), settings, quickfix.NewNullLogFactory()))
	fmt.Println("supports position restated silence")
	check(a.initiator.Start())
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		a.follow(strings.Fields(input.Text()))
	}
}

func (a *adapter) follow(words []string) {
	switch words[0] {
	case "logon":
		for !a.isLoggedOn.Load() {
			time.Sleep(10 * time.Millisecond)
		}
	case "logout":
		a.initiator.Stop() // The engine has no call that logs one session out.
	case "report":
		a.mutex.Lock()
		defer a.mutex.Unlock()
		fmt.Printf("report %s filled=%s open=%s\n", words[1], a.orders[words[1]].filled, a.orders[words[1]].open)
	case "position":
		a.mutex.Lock()
		defer a.mutex.Unlock()
		fmt.Printf("position %s quantity=%s cash=%s\n", words[1], a.position, a.cash)
	case "buy", "sell", "replace", "cancel":
		check(quickfix.SendToTarget(a.request(words), a.session))
	default:
		log.Fatal("unknown instruction: ", words[0])
	}
}

func (a *adapter) request(words []string) *quickfix.Message {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	message := quickfix.NewMessage()
	body, it, clOrdID := &message.Body, a.orders[words[1]], fmt.Sprint("request-", len(a.orders))
	switch words[0] {
	case "replace":
		message.Header.SetString(tag.MsgType, "G")
		body.SetString(tag.OrigClOrdID, it.clOrdID)
		body.SetString(tag.OrdType, "2").SetString(tag.OrderQty, words[2]).SetString(tag.Price, words[3])
	case "cancel":
		message.Header.SetString(tag.MsgType, "F")
		body.SetString(tag.OrigClOrdID, it.clOrdID)
	default:
		clOrdID = words[1]
		it = &order{clOrdID: clOrdID, symbol: words[3], side: map[string]string{"buy": "1", "sell": "2"}[words[0]]}
		message.Header.SetString(tag.MsgType, "D")
		body.SetString(tag.OrdType, "2").SetString(tag.OrderQty, words[2]).SetString(tag.Price, words[4])
	}
	a.orders[clOrdID] = it
	body.SetString(tag.ClOrdID, clOrdID).SetString(tag.Symbol, it.symbol).SetString(tag.Side, it.side)
	body.SetField(tag.TransactTime, quickfix.FIXUTCTimestamp{Time: time.Now()})
	return message
}

func (a *adapter) FromApp(report *quickfix.Message, _ quickfix.SessionID) quickfix.MessageRejectError {
	if !report.IsMsgTypeOf("8") {
		return nil
	}
	a.mutex.Lock()
	defer a.mutex.Unlock()
	field := func(number quickfix.Tag) string { return must(report.Body.GetString(number)) }
	it := a.orders[field(tag.ClOrdID)]
	it.open = decimal.RequireFromString(field(tag.LeavesQty))
	switch field(tag.ExecType) {
	case "F": // Trade
		a.book(it, decimal.RequireFromString(field(tag.LastQty)), field(tag.LastPx))
	case "H": // Trade cancel
		a.book(it, decimal.RequireFromString(field(tag.LastQty)).Neg(), field(tag.LastPx))
	case "5": // Replaced
		it.clOrdID = field(tag.ClOrdID)
	}
	return nil
}

func (a *adapter) book(it *order, quantity decimal.Decimal, price string) {
	it.filled = it.filled.Add(quantity)
	if it.side != "1" {
		quantity = quantity.Neg()
	}
	a.position = a.position.Add(quantity)
	a.cash = a.cash.Sub(quantity.Mul(decimal.RequireFromString(price)))
}

func (a *adapter) OnCreate(session quickfix.SessionID) { a.session = session }
func (a *adapter) OnLogon(quickfix.SessionID)          { a.isLoggedOn.Store(true) }
func (a *adapter) OnLogout(quickfix.SessionID)         { a.isLoggedOn.Store(false) }

func (*adapter) ToAdmin(*quickfix.Message, quickfix.SessionID)     {}
func (*adapter) ToApp(*quickfix.Message, quickfix.SessionID) error { return nil }
func (*adapter) FromAdmin(*quickfix.Message, quickfix.SessionID) quickfix.MessageRejectError {
	return nil
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}
