package dev.grapevine.bench.sweep;

/** One measurement, in which the parameter of the series has this value. */
record Trial(Series series, int value, int warmUpMillis, int measureMillis) {
    int get(Parameter parameter) {
        return parameter == series.parameter() ? value : parameter.usual;
    }
}
