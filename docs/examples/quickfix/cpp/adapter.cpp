// Follows the instructions of `portcullis certify` with an unmodified QuickFIX. The argument is a
// settings file with one session. Commands: docs/test-your-client.md, "QuickFIX".

#include <quickfix/Application.h>
#include <quickfix/FileStore.h>
#include <quickfix/Session.h>
#include <quickfix/ThreadedSocketInitiator.h>

#include <chrono>
#include <cstdlib>
#include <iostream>
#include <map>
#include <memory>
#include <mutex>
#include <sstream>
#include <stdexcept>
#include <string>
#include <thread>

namespace Tag = FIX::FIELD;

struct Order {
    std::string clOrdId, symbol, side;
    double filled = 0, open = 0; // QuickFIX's type for quantities.
};

class Adapter : public FIX::NullApplication {
public:
    void follow(FIX::Session &session, const std::string &line) {
        std::string verb, label, word[3];
        std::istringstream(line) >> verb >> label >> word[0] >> word[1] >> word[2];
        if (verb == "logon") {
            while (!session.isLoggedOn()) std::this_thread::sleep_for(std::chrono::milliseconds(10));
        } else if (verb == "logout") {
            session.logout();
        } else if (verb == "report") {
            std::lock_guard<std::mutex> lock(mutex);
            const Order &order = *orders.at(label);
            std::cout << "report " << label << " filled=" << FIX::DoubleConvertor::convert(order.filled)
                      << " open=" << FIX::DoubleConvertor::convert(order.open) << std::endl;
        } else if (verb == "position") {
            std::lock_guard<std::mutex> lock(mutex);
            std::cout << "position " << label << " quantity=" << std::to_string(position)
                      << " cash=" << std::to_string(cash) << std::endl;
        } else {
            // Sent without our lock: the engine holds its own while it calls fromApp.
            FIX::Message message = request(verb, label, word);
            session.send(message);
        }
    }

private:
    std::mutex mutex;
    // By every ClOrdID that they have had. The first one is the label.
    std::map<std::string, std::shared_ptr<Order>> orders;
    double position = 0, cash = 0; // Of the one instrument that certification trades.

    FIX::Message request(const std::string &verb, const std::string &label, const std::string (&word)[3]) {
        std::lock_guard<std::mutex> lock(mutex);
        FIX::Message message;
        std::string clOrdId = label;
        if (verb == "buy" || verb == "sell") {
            orders[label] = std::make_shared<Order>(Order{label, word[1], verb == "buy" ? "1" : "2"});
            message.getHeader().setField(Tag::MsgType, "D");
            setLimit(message, word[0], word[2]);
        } else if (verb == "replace" || verb == "cancel") {
            clOrdId = "request-" + std::to_string(orders.size());
            orders.emplace(clOrdId, orders.at(label));
            message.getHeader().setField(Tag::MsgType, verb == "replace" ? "G" : "F");
            message.setField(Tag::OrigClOrdID, orders[label]->clOrdId);
            if (verb == "replace") setLimit(message, word[0], word[1]);
        } else {
            throw std::invalid_argument("unknown instruction: " + verb);
        }
        message.setField(Tag::ClOrdID, clOrdId);
        message.setField(Tag::Symbol, orders[label]->symbol);
        message.setField(Tag::Side, orders[label]->side);
        message.setField(FIX::TransactTime());
        return message;
    }

    static void setLimit(FIX::Message &message, const std::string &quantity, const std::string &price) {
        message.setField(FIX::OrdType(FIX::OrdType_LIMIT));
        message.setField(Tag::OrderQty, quantity);
        message.setField(Tag::Price, price);
    }

    void book(Order &order, const FIX::Message &report, int sign) {
        const double quantity = sign * std::stod(report.getField(Tag::LastQty));
        const double change = order.side == "1" ? quantity : -quantity;
        order.filled += quantity;
        position += change;
        cash -= change * std::stod(report.getField(Tag::LastPx));
    }

    void fromApp(const FIX::Message &report, const FIX::SessionID &) noexcept override {
        if (!report.isSetField(Tag::ExecType)) return;
        std::lock_guard<std::mutex> lock(mutex);
        Order &order = *orders.at(report.getField(Tag::ClOrdID));
        order.open = std::stod(report.getField(Tag::LeavesQty));
        switch (report.getField(Tag::ExecType)[0]) {
        case FIX::ExecType_TRADE: book(order, report, 1); break;
        case FIX::ExecType_TRADE_CANCEL: book(order, report, -1); break;
        case FIX::ExecType_REPLACED: order.clOrdId = report.getField(Tag::ClOrdID); break;
        }
    }
};

static std::string environment(const std::string &name) {
    if (const char *value = std::getenv(name.c_str())) return value;
    throw std::runtime_error(name + " is not set");
}

int main(int count, char **arguments) try {
    if (count != 2) throw std::invalid_argument("usage: portcullis certify -- adapter SETTINGS");
    FIX::SessionSettings file(arguments[1]), settings;
    if (file.size() != 1) throw std::invalid_argument("the settings must have one session");
    const FIX::SessionID id = *file.getSessions().begin();
    FIX::Dictionary values = file.get(id);
    values.setString("SocketConnectHost", environment("PORTCULLIS_HOST"));
    values.setString("SocketConnectPort", environment("PORTCULLIS_PORT"));
    values.setString("FileStorePath", environment("PORTCULLIS_STORE"));
    values.setString("HeartBtInt", environment("PORTCULLIS_HEARTBEAT_S"));
    settings.set(file.get()); // The initiator reads ReconnectInterval only from the defaults.
    settings.set(id, values);

    Adapter adapter;
    FIX::FileStoreFactory store(settings);
    FIX::ThreadedSocketInitiator initiator(adapter, store, settings);
    std::cout << "supports position restated silence" << std::endl;
    initiator.start();
    for (std::string line; std::getline(std::cin, line);) adapter.follow(*FIX::Session::lookupSession(id), line);
    initiator.stop(true);
} catch (const std::exception &error) {
    std::cerr << error.what() << '\n';
    return 1;
}
