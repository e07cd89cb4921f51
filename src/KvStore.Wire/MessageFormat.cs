namespace KvStore.Wire;

/// <summary>The number, encoder and decoder of one message type.</summary>
internal abstract class MessageFormat(byte number, Type type)
{
    /// <summary>The message number, which is its manifest. It is never reassigned.</summary>
    public byte Number => number;

    public Type Type => type;

    /// <summary>The number in decimal, because Akka.NET requires a string.</summary>
    public string Manifest { get; } = number.ToString(System.Globalization.CultureInfo.InvariantCulture);

    /// <summary>Whether a decoded message shares no bytes with its source.</summary>
    public bool CopiesBytes { get; init; }

    public abstract void Write(WireWriter writer, IWireMessage message);

    public abstract IWireMessage Read(ref WireReader reader);
}

/// <summary>Reads the fields of one message.</summary>
internal delegate TMessage ReadMessage<out TMessage>(ref WireReader reader);

/// <summary>The format of one type of message, as two functions.</summary>
internal sealed class MessageFormat<TMessage>(byte number, Action<WireWriter, TMessage> write, ReadMessage<TMessage> read)
    : MessageFormat(number, typeof(TMessage))
    where TMessage : class, IWireMessage
{
    public override void Write(WireWriter writer, IWireMessage message) => write(writer, (TMessage)message);

    public override IWireMessage Read(ref WireReader reader) => read(ref reader);
}
