using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Hosting;
using Akka.Hosting.Logging;

namespace KvStore.Hosting;

/// <summary>
/// The default logger of an actor system with a node: it writes to the host's <c>ILogger</c> instead of the console. Akka.NET
/// creates this actor, unless the application has chosen its own loggers.
/// <para>HOCON that is appended after the node ranks below this default, and Akka.Hosting has no lower rank for it. If such
/// HOCON names loggers, this actor starts them, and only passes the events on.</para>
/// </summary>
internal sealed class HostLogger : LoggerFactoryLogger
{
    private const string Loggers = "akka.loggers";

    private static readonly string Name = $"{typeof(HostLogger).FullName}, {typeof(HostLogger).Assembly.GetName().Name}";

    private readonly LogFilterEvaluator _filter = Context.System.Settings.LogFilter;

    private readonly List<IActorRef>? _appended = AppendedLoggers(Context.System)?
        .Select(name => Type.GetType(name))
        .OfType<Type>()
        .Select(type => Context.ActorOf(Props.Create(type).WithDispatcher(Context.System.Settings.LoggersDispatcher)))
        .ToList();

    /// <summary>Adds it as a fallback, so that the application's loggers replace it and no line is logged twice.</summary>
    public static void AddTo(AkkaConfigurationBuilder builder) => builder
        .AddHocon($"{Loggers} = [\"{Name}\"]", HoconAddMode.Append)
        .StartActors((ActorSystem system, IActorRegistry _) => RequireAppendedLoggers(system));

    protected override bool Receive(object message)
    {
        if (_appended is null) return base.Receive(message);
        switch (message)
        {
            case InitializeLogger:
                // Each logger gets this before its first event, so their replies need not be awaited.
                foreach (var logger in _appended) logger.Tell(message);
                Sender.Tell(new LoggerInitialized());
                return true;
            case LogEvent:
                foreach (var logger in _appended) logger.Forward(message);
                return true;
            default:
                return message is LoggerInitialized;
        }
    }

    /// <summary>Applies the application's log filter, as Akka.NET's console logger does. The base class ignores it.</summary>
    protected override void Log(LogEvent log, ActorPath path)
    {
        if (_filter.ShouldTryKeepMessage(log, out _)) base.Log(log, path);
    }

    /// <summary>Returns the loggers that this default hides; null if there is only Akka.NET's own default.</summary>
    private static IList<string>? AppendedLoggers(ActorSystem system)
    {
        if (!system.Settings.Loggers.Contains(Name)) return null;
        for (var layer = system.Settings.Config; layer is not null; layer = layer.Fallback)
        {
            if (!layer.HasPath(Loggers)) continue;
            var names = layer.GetStringList(Loggers, []);
            var isDefault = names is [var only] && (only == Name || only == typeof(DefaultLogger).FullName);
            if (!isDefault) return names;
        }
        return null;
    }

    /// <summary>Fails the start, as Akka.NET does for the loggers that it creates.</summary>
    private static void RequireAppendedLoggers(ActorSystem system)
    {
        if (AppendedLoggers(system)?.FirstOrDefault(name => Type.GetType(name) is null) is { } missing)
            throw new ConfigurationException(
                $"The logger {missing} in {Loggers} was not found. The host was not started. Correct its type and assembly.");
    }
}
