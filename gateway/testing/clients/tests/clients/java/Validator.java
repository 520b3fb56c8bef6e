import com.paritytrading.philadelphia.FIXConfig;
import com.paritytrading.philadelphia.FIXMessageParser;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import quickfix.ConfigError;
import quickfix.DataDictionary;
import quickfix.InvalidMessage;
import quickfix.Message;
import quickfix.MessageUtils;

/**
 * Each line of the file in its argument has a transport dictionary, an application dictionary and a
 * message. For each it prints the errors of QuickFIX/J and of Philadelphia, which are empty if the
 * message is valid. Tabs separate the columns.
 */
public final class Validator {
    /** Market data entries that always fit into Philadelphia's default of 64 fields. */
    private static final int ENTRIES_MAX = 6;

    private static final FIXConfig FOR_DEEP_BOOKS =
            FIXConfig.newBuilder().setMaxFieldCount(1024).setRxBufferCapacity(16384).build();
    private static final Map<String, DataDictionary> DICTIONARIES = new HashMap<>();

    public static void main(String[] arguments)
            throws ConfigError, IOException, ReflectiveOperationException {
        for (String line : Files.readAllLines(Path.of(arguments[0]))) {
            String[] columns = line.split("\t");
            String message = columns[2].replace('|', '\u0001');
            String error = quickfix(message, dictionary(columns[0]), dictionary(columns[1]));
            System.out.println(error + "\t" + philadelphia(message));
        }
    }

    private static DataDictionary dictionary(String location) throws ConfigError {
        if (!DICTIONARIES.containsKey(location)) {
            DICTIONARIES.put(location, new DataDictionary(location));
        }
        return DICTIONARIES.get(location);
    }

    /** Parses and validates as a session does. The method for two dictionaries is not public. */
    private static String quickfix(String text, DataDictionary transport, DataDictionary application)
            throws ReflectiveOperationException {
        Method validate =
                DataDictionary.class.getDeclaredMethod(
                        "validate", Message.class, DataDictionary.class, DataDictionary.class);
        validate.setAccessible(true);
        try {
            boolean isAdmin = MessageUtils.isAdminMessage(MessageUtils.getMessageType(text));
            DataDictionary body = isAdmin ? transport : application;
            Message message = new Message();
            message.fromString(text, transport, body, true);
            validate.invoke(null, message, transport, body);
            return "";
        } catch (InvalidMessage error) {
            return error.toString();
        } catch (InvocationTargetException error) {
            return error.getCause().toString();
        }
    }

    private static String philadelphia(String text) {
        String entries = MessageUtils.getStringField(text, 268);
        boolean isDeep = entries != null && Integer.parseInt(entries) > ENTRIES_MAX;
        FIXConfig config = isDeep ? FOR_DEEP_BOOKS : FIXConfig.DEFAULTS;
        ByteBuffer bytes = StandardCharsets.UTF_8.encode(text);
        if (bytes.remaining() > config.getRxBufferCapacity()) {
            return "longer than the receive buffer";
        }
        try {
            return new FIXMessageParser(config, message -> {}).parse(bytes) ? "" : "garbled";
        } catch (IOException error) {
            return error.toString();
        }
    }
}
